package cli

import (
	"slices"

	"github.com/alecthomas/kong"
)

// spelling is the one name of an idea that commands once spelled in two ways.
type spelling struct {
	name, former string
	// commands accept both names. Their help shows only the first.
	commands []string
}

// spellings keeps released flags working. A command's struct may declare either name.
var spellings = []spelling{
	{"target", "deadline", []string{"analyze", "recommend", "run", "search start", "predict sweep", "elastic plan"}},
	{"nodes", "scale-outs", []string{"recommend", "search start"}},
	{"baseline", "current", []string{"recommend"}},
	{"input", "data-size", []string{"checkpoint advise", "checkpoint follow"}},
	{"failure-rate", "failures", []string{"checkpoint simulate"}},
	{"solo", "alone", []string{"bench consortium"}},
	{"catalog", "file", []string{"catalog list", "catalog show", "catalog cost", "catalog space"}},
}

// applySpellings gives each flag in spellings its name, and its former name as an alias.
func applySpellings(parser *kong.Kong) error {
	for _, command := range parser.Model.Leaves(false) {
		name := commandName(command)
		for _, s := range spellings {
			if slices.Contains(s.commands, name) {
				s.apply(command)
			}
		}
	}
	return nil
}

func (s spelling) apply(command *kong.Node) {
	for _, flag := range command.Flags {
		if flag.Name == s.name || flag.Name == s.former {
			flag.Name, flag.Aliases = s.name, []string{s.former}
		}
	}
}

// commandName returns the words that select a command, such as "search start".
// Unlike kong's Path, it omits aliases.
func commandName(command *kong.Node) string {
	if command.Parent == nil || command.Parent.Parent == nil {
		return command.Name
	}
	return commandName(command.Parent) + " " + command.Name
}

// subcommand returns the child of a command with the given name or alias, or nil.
func subcommand(parent *kong.Node, word string) *kong.Node {
	for _, child := range parent.Children {
		if child.Name == word || slices.Contains(child.Aliases, word) {
			return child
		}
	}
	return nil
}
