package config

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/BurntSushi/toml"

	"github.com/karasu-project/karasu/model/lazyregexp"
)

// The TOML library tells wrong types in Go's terms and has no error to ask for the
// parts.
var (
	tomlType  = lazyregexp.New(`^toml: line (\d+) \(last key "([^"]*)"\): incompatible types: TOML value has type (\S+); destination has type (\S+)$`)
	tomlTable = lazyregexp.New(`^toml: line (\d+) \(last key "([^"]*)"\): type mismatch for \S+: expected (table) but found (\S+)$`)
	slogLevel = lazyregexp.New(`^slog: level string (".*"): `)
)

// tomlProblem says what is wrong with a file, for after its name: ":3: share.policy
// must be ...". The metadata is that of the failed decoding, and may be empty.
func tomlProblem(meta toml.MetaData, err error) string {
	text := err.Error()
	if m := tomlType.FindStringSubmatch(text); m != nil {
		return fmt.Sprintf("%s: %s must be %s, not %s", lineOfKey(meta, m[2], m[1]), m[2], tomlKind(m[4]), tomlKind(m[3]))
	}
	if m := tomlTable.FindStringSubmatch(text); m != nil {
		return fmt.Sprintf("%s: %s must be %s, not %s", lineOfKey(meta, m[2], m[1]), m[2], tomlKind(m[3]), tomlKind(m[4]))
	}
	var parse toml.ParseError
	if !errors.As(err, &parse) {
		return ": " + text
	}
	problem := parse.Message
	problem = strings.TrimSuffix(problem, " for int64")
	if m := slogLevel.FindStringSubmatch(problem); m != nil {
		problem = fmt.Sprintf("must be DEBUG, INFO, WARN or ERROR: %s", m[1])
	}
	line := lineOfKey(meta, parse.LastKey, strconv.Itoa(parse.Position.Line))
	switch {
	case strings.HasPrefix(problem, "must "):
		problem = parse.LastKey + " " + problem
	case line == "":
		problem = parse.LastKey + ": " + problem
	}
	return line + ": " + problem
}

// lineOfKey returns the line that the library reports for a key, as ":3". It returns "" for a key in a list
// of tables, because the library knows only its line in the last table, which may be valid.
func lineOfKey(meta toml.MetaData, key, reported string) string {
	parts := strings.Split(key, ".")
	for n := 1; n < len(parts); n++ {
		if isList := strings.HasPrefix(meta.Type(parts[:n]...), "Array"); isList {
			return ""
		}
	}
	return ":" + reported
}

// tomlKind names a type of Go's as the file's author knows it.
func tomlKind(name string) string {
	known := map[string]string{
		"string": "a quoted string", "bool": "true or false", "boolean": "true or false", "int64": "an integer",
		"integer": "an integer", "float64": "a float", "float": "a number",
		"slice": "an array", "array": "an array", "table": "a table", "map": "a table",
	}
	if text, ok := known[name]; ok {
		return text
	}
	return "of type " + name
}
