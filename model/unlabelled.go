package model

import (
	"fmt"
	"strings"
)

// Unlabelled stands for a label that the user has not given. A workload that has it is never published.
// The prefix keeps it apart from the labels that users choose, which may be any plain word.
const Unlabelled = "karasu.unlabelled"

// IsLabelled reports whether none of a topic's labels is [Unlabelled].
func (t Topic) IsLabelled() bool {
	return t.Infrastructure != Unlabelled && t.Framework != Unlabelled && t.Algorithm != Unlabelled
}

// MixedGPUsClaim ends the [Run.Doubt] of a table's runs that have several models of GPU on one machine type. It is stored.
const MixedGPUsClaim = "has several models of GPU for one machine type"

// The values of [Run.Doubt] for runs that were moved to a machine type which does not describe their GPUs. They are stored.
const (
	OtherGPUDoubt   = "they were given a machine type with another model of GPU than they had"
	MergedGPUsDoubt = "they were given sizes that each stand for several numbers of GPUs"
)

// UncountedGPUsDoubt is the [Run.Doubt] of a dump's runs if their job may be stored in another unit. It is stored.
const UncountedGPUsDoubt = "they count GPUs, but other runs of the job count whole nodes, of whose GPUs they may have had only some"

// guessedReading begins the doubt about a guessed reading. It is stored.
const guessedReading = "they come from an unconfirmed reading of "

// GuessedReading returns the [Run.Doubt] of the runs of a table whose reading the user has not confirmed.
// The checksum of its rows tells tables of one name apart.
func GuessedReading(file string, checksum uint32) string {
	return fmt.Sprintf("%s%q (checksum %08x)", guessedReading, Clip(file), checksum)
}

// IsGuessedReading reports whether a doubt is a result of [GuessedReading].
func IsGuessedReading(doubt string) bool { return strings.HasPrefix(doubt, guessedReading) }

// IsGuessedReadingOf is [IsGuessedReading] for a file of one name, whatever its rows were.
func IsGuessedReadingOf(file, doubt string) bool {
	return IsGuessedReading(doubt) && strings.HasPrefix(doubt, fmt.Sprintf("%s%q", guessedReading, Clip(file)))
}
