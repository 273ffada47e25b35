package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// scorecard depends on neither load nor chance, so its failure is always real.
const scorecard = module + "/cmd/karasu/scorecard"

// testID names a test, or a package if Test is empty.
type testID struct{ Package, Test string }

func (id testID) String() string { return strings.TrimPrefix(id.Package, module+"/") + " " + id.Test }

func (id testID) contains(other testID) bool {
	return id.Package == other.Package && id != other && (id.Test == "" || strings.HasPrefix(other.Test, id.Test+"/"))
}

// event is described in go doc cmd/test2json.
type event struct {
	testID
	Action, Output, OutputType string
}

func decodeLines[T any](lines []byte) ([]T, error) {
	var values []T
	for line := range bytes.Lines(lines) {
		var value T
		if err := json.Unmarshal(line, &value); err != nil {
			return nil, err
		}
		values = append(values, value)
	}
	return values, nil
}

// repeatableFailures returns the tests that explain why a go test has failed. It returns an error if the run would
// not be sound even if all of them passed.
func repeatableFailures(log []byte) ([]testID, error) {
	events, err := decodeLines[event](log)
	if err != nil {
		return nil, err
	}
	var failed []testID
	hasOwnError, hasRunAllTests := map[testID]bool{}, map[string]bool{}
	for _, e := range events {
		switch {
		case strings.Contains(e.Output, "WARNING: DATA RACE"), strings.Contains(e.Output, "race detected during execution"):
			return nil, fmt.Errorf("%s has a data race", e.Package)
		case e.OutputType == "error":
			hasOwnError[e.testID] = true
		case e.Test == "" && e.Output == "FAIL\n": // A test binary prints this after its last test.
			hasRunAllTests[e.Package] = true
		case e.Action != "fail":
		case e.Package == scorecard:
			return nil, errors.New("the scorecard has failed")
		case e.Test == "" && !(hasRunAllTests[e.Package] && slices.ContainsFunc(failed, e.contains)):
			return nil, fmt.Errorf("%s did not build, crashed, timed out, or failed outside its tests", e.Package)
		case e.Test != "":
			failed = append(failed, e.testID)
		}
	}

	// A parent fails with its subtest. It is repeated only for an error of its own, and then includes its subtests.
	causes := slices.DeleteFunc(slices.Clone(failed), func(test testID) bool {
		return !hasOwnError[test] && slices.ContainsFunc(failed, test.contains)
	})
	outermost := slices.DeleteFunc(slices.Clone(causes), func(test testID) bool {
		return slices.ContainsFunc(causes, func(parent testID) bool { return parent.contains(test) })
	})
	if len(outermost) == 0 {
		return nil, errors.New("go test has failed without a failed test")
	}
	return outermost, nil
}
