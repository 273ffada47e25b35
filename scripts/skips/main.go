// Command skips fails if the output of go test -json has a skipped test that a list does not allow.
//
//	go run ./scripts/skips LIST RESULTS...
package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
)

const module = "github.com/karasu-project/karasu/"

func main() {
	if len(os.Args) < 3 {
		fmt.Fprintln(os.Stderr, "usage: skips LIST RESULTS...")
		os.Exit(2)
	}
	if err := run(os.Args[1], os.Args[2:]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(listPath string, resultPaths []string) error {
	list, err := os.ReadFile(listPath) //nolint:gosec // the caller names the file
	if err != nil {
		return err
	}
	rules, err := parseRules(string(list))
	if err != nil {
		return fmt.Errorf("%s: %w", listPath, err)
	}
	var unlisted strings.Builder
	for _, path := range resultPaths {
		skips, err := readSkips(path)
		if err != nil {
			return fmt.Errorf("reading %s, which make test-all writes: %w", path, err)
		}
		for _, s := range skips {
			if !slices.ContainsFunc(rules, s.allowedBy) {
				fmt.Fprintf(&unlisted, "\n%s %s\n%s", s.Package, s.Test, s.output)
			}
		}
	}
	if unlisted.Len() > 0 {
		return fmt.Errorf("these tests were skipped; provide what they need, or list them with a reason in %s:\n%s", listPath, &unlisted)
	}
	return nil
}

// rule allows some tests of a package to skip with a message.
type rule struct {
	pkg     string
	tests   *regexp.Regexp
	message string
}

func parseRules(list string) ([]rule, error) {
	var rules []rule
	for i, line := range strings.Split(list, "\n") {
		words := strings.Fields(line)
		if len(words) == 0 || strings.HasPrefix(words[0], "#") {
			continue
		}
		if len(words) < 3 {
			return nil, fmt.Errorf("line %d: want a package, a pattern of test names and a message", i+1)
		}
		tests, err := regexp.Compile(words[1])
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", i+1, err)
		}
		rules = append(rules, rule{words[0], tests, strings.Join(words[2:], " ")})
	}
	return rules, nil
}

type testID struct{ Package, Test string }

type skip struct {
	testID
	output string
}

func (s skip) allowedBy(r rule) bool {
	return s.Package == r.pkg && r.tests.MatchString(s.Test) && strings.Contains(s.output, r.message)
}

// readSkips reads the events of go doc cmd/test2json.
func readSkips(path string) ([]skip, error) {
	events, err := os.ReadFile(path) //nolint:gosec // the caller names the file
	if err != nil {
		return nil, err
	}
	var skips []skip
	outputs := map[testID][]string{}
	decoder := json.NewDecoder(bytes.NewReader(events))
	for {
		var event struct {
			testID
			Action, Output string
		}
		err := decoder.Decode(&event)
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, err
		}
		if event.Test == "" { // A package without tests is reported as skipped.
			continue
		}
		event.Package = strings.TrimPrefix(event.Package, module)
		outputs[event.testID] = append(outputs[event.testID], event.Output)
		if event.Action == "skip" {
			skips = append(skips, skip{event.testID, strings.Join(outputs[event.testID], "")})
		}
	}
	if len(outputs) == 0 {
		return nil, errors.New("it has no tests")
	}
	return skips, nil
}
