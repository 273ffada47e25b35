package cli

import (
	"slices"

	"github.com/alecthomas/kong"
)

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
