// Command repeat gives at most three failed tests of a CI run a second chance, once nothing else is running.
//
//	go run ./scripts/repeat note LIST EVENTS ARGUMENT...
//	go run ./scripts/repeat run LIST
//
// The first form adds the failed tests in EVENTS, the output of go test -json ARGUMENT..., to the file LIST.
// It fails if a repeat cannot make up for that run. The second form repeats the listed tests one by one, and reports on them.
//
// gotestsum's --rerun-fails does not suffice, because it repeats tests while other suites load the machine, and its
// limit holds for only one go test.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
)

const (
	maxRepeats = 3
	module     = "github.com/karasu-project/karasu"
)

var errFailedAgain = errors.New("a test has failed twice")

func main() {
	var err error
	switch args := os.Args[1:]; {
	case len(args) > 3 && args[0] == "note":
		err = note(args[1], args[2], args[3:])
	case len(args) == 2 && args[0] == "run":
		err = repeatAll(context.Background(), args[1], os.Stdout)
	default:
		fmt.Fprintln(os.Stderr, "usage: repeat note LIST EVENTS ARGUMENT... | repeat run LIST")
		os.Exit(2)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// failure is a failed test, with the flags of its go test and the environment that its suite had prepared.
type failure struct {
	testID
	Flags, Environment []string
}

func note(listPath, eventsPath string, arguments []string) error {
	events, err := os.ReadFile(eventsPath) //nolint:gosec // the caller names the file
	if err != nil {
		return err
	}
	tests, err := repeatableFailures(events)
	if err != nil {
		return fmt.Errorf("no test is repeated: %w", err)
	}
	flags := slices.DeleteFunc(slices.Clone(arguments), isPackage)
	list, err := os.OpenFile(listPath, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600) //nolint:gosec // the caller names the file
	if err != nil {
		return err
	}
	for _, test := range tests {
		err = errors.Join(err, json.NewEncoder(list).Encode(failure{test, flags, os.Environ()}))
	}
	if err := errors.Join(err, list.Close()); err != nil {
		return err
	}
	if _, err := readWithinLimit(listPath); err != nil {
		return err
	}
	fmt.Println("These failed tests will be repeated at the end:", tests)
	return nil
}

func isPackage(argument string) bool {
	return strings.HasPrefix(argument, "./") || strings.HasPrefix(argument, module)
}

// readWithinLimit returns the listed failures, or an error if they are too many to repeat.
func readWithinLimit(listPath string) ([]failure, error) {
	list, err := os.ReadFile(listPath) //nolint:gosec // the caller names the file
	if err != nil {
		return nil, err
	}
	failures, err := decodeLines[failure](list)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", listPath, err)
	}
	if len(failures) > maxRepeats {
		var names strings.Builder
		for _, f := range failures {
			fmt.Fprintf(&names, "\n  %s", f.testID)
		}
		return nil, fmt.Errorf("no test is repeated, because more than %d have failed:%s", maxRepeats, &names)
	}
	return failures, nil
}

func repeatAll(ctx context.Context, listPath string, out io.Writer) error {
	failures, err := readWithinLimit(listPath)
	if err != nil {
		return err
	}
	if len(failures) == 0 {
		_, err := fmt.Fprintln(out, "No test was repeated.")
		return err
	}
	var verdict error
	report := []string{"These tests failed and were repeated alone. Each needs a diagnosis, even if it passed then:"}
	for _, f := range failures {
		outcome := "passed when repeated"
		if err := f.repeat(ctx); err != nil {
			fmt.Fprintf(os.Stderr, "%s: %v\n", f.testID, err)
			outcome, verdict = "FAILED again", errFailedAgain
		}
		report = append(report, fmt.Sprintf("  %s: %s", f.testID, outcome))
	}
	_, err = fmt.Fprintln(out, strings.Join(report, "\n"))
	return errors.Join(verdict, err)
}

// repeat fails unless the test runs and passes. go test alone would also accept one that is skipped or not found.
func (f failure) repeat(ctx context.Context) error {
	// The last -test.run replaces the suite's -run, and unlike -run it may follow -args.
	arguments := slices.Concat([]string{"test", "-json", "-count=1", f.Package}, f.Flags, []string{"-test.run=" + pattern(f.Test)})
	command := exec.CommandContext(ctx, "go", arguments...) //nolint:gosec // the arguments are those of the failed go test
	command.Env, command.Stderr = f.Environment, os.Stderr
	output, runErr := command.Output()
	events, err := decodeLines[event](output)
	hasPassed := slices.ContainsFunc(events, func(e event) bool { return e.testID == f.testID && e.Action == "pass" })
	if err == nil && runErr == nil && hasPassed {
		return nil
	}
	var log bytes.Buffer
	for _, e := range events {
		log.WriteString(e.Output)
	}
	return errors.Join(fmt.Errorf("it did not pass:\n%s", &log), runErr, err)
}

// pattern selects exactly one test or subtest.
func pattern(name string) string {
	return "^" + strings.ReplaceAll(regexp.QuoteMeta(name), "/", "$/^") + "$"
}
