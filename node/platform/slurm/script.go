package slurm

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"unicode"
)

// maxScriptBytes is Slurm's default max_script_size.
const maxScriptBytes = 4 << 20

var errHeterogeneous = errors.New("a heterogeneous job has no single size")

// readScript returns the text of a batch script. Like sbatch, it also looks in $PATH.
func readScript(name string) (string, error) {
	info, err := os.Stat(name)
	if path, missing := exec.LookPath(name); err != nil && missing == nil {
		name = path
		info, err = os.Stat(name)
	}
	if err != nil {
		return "", fmt.Errorf("the batch script cannot be read: %w", err)
	}
	if !info.Mode().IsRegular() { // reading a pipe would take its content from sbatch
		return "", fmt.Errorf("the batch script %s is not a regular file", name)
	}
	f, err := os.Open(name)
	if err != nil {
		return "", fmt.Errorf("the batch script cannot be read: %w", err)
	}
	defer func() { _ = f.Close() }() // it is only read
	text, err := io.ReadAll(io.LimitReader(f, maxScriptBytes))
	return string(text), err
}

// directives returns the options of a script's #SBATCH lines, which end at its first command.
func directives(script string) ([]option, error) {
	var words []string
	for line := range strings.Lines(script) {
		if arguments, isDirective := strings.CutPrefix(line, "#SBATCH"); isDirective {
			words = append(words, directiveWords(arguments)...)
		} else if text := strings.TrimSpace(line); text != "" && text[0] != '#' {
			break
		}
	}
	var all []option
	for len(words) > 0 {
		// A directive has only options, so any other word is the value of a plugin's option.
		options, rest, _ := readOptions(Sbatch, words)
		all, words = append(all, options...), rest
		if len(words) == 0 || isOption(words[0]) {
			continue
		}
		if strings.EqualFold(words[0], "hetjob") || strings.EqualFold(words[0], "packjob") {
			return nil, errHeterogeneous
		}
		words = words[1:]
	}
	return all, nil
}

// directiveWords splits a line as get_argument does in Slurm's src/sbatch/opt.c. Quotes and backslashes
// protect characters, and an unprotected # begins a comment.
func directiveWords(line string) (words []string) {
	var word strings.Builder
	endWord := func() {
		if word.Len() > 0 {
			words = append(words, word.String())
		}
		word.Reset()
	}
	quote, escaped := rune(0), false
	for _, r := range strings.TrimRight(line, "\r\n") {
		switch {
		case escaped:
			word.WriteRune(r)
			escaped = false
		case r == '\\':
			escaped = true
		case quote != 0 && r == quote:
			quote = 0
		case quote != 0:
			word.WriteRune(r)
		case r == '"' || r == '\'':
			quote = r
		case r == '#':
			endWord()
			return words
		case unicode.IsSpace(r):
			endWord()
		default:
			word.WriteRune(r)
		}
	}
	endWord()
	return words
}
