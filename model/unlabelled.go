package model

// Unlabelled stands for a label that the user has not given. A workload that has it is never published.
// The prefix keeps it apart from the labels that users choose, which may be any plain word.
const Unlabelled = "karasu.unlabelled"

// IsLabelled reports whether none of a topic's labels is [Unlabelled].
func (t Topic) IsLabelled() bool {
	return t.Infrastructure != Unlabelled && t.Framework != Unlabelled && t.Algorithm != Unlabelled
}
