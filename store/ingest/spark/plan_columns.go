package spark

import (
	"bytes"
	"encoding/json/jsontext"
	"strconv"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/lazyregexp"
)

// exchangeOutput is what an exchange shuffles.
type exchangeOutput struct {
	// input is the JSON-escaped rest of the line `Input [2]: [day#4, price#7L]`, from the count.
	input    string
	combined bool
}

var columnEnd = lazyregexp.New(`#\d+L?(?:, |\]$)`)

// exchangeOutputs finds the exchanges in a JSON-escaped formatted plan (Spark 3.1 and later), by
// plan ID. Such a plan has one paragraph per operator, which follows that of its child.
func exchangeOutputs(plan []byte) map[string]exchangeOutput {
	out := map[string]exchangeOutput{}
	for range maxPlanNodes {
		before, rest, found := bytes.Cut(plan, []byte(`) Exchange\nInput [`))
		if !found {
			break
		}
		var paragraph []byte
		paragraph, plan, _ = bytes.Cut(rest, []byte(`\n\n`))
		input, arguments, _ := strings.Cut(string(paragraph[:min(len(paragraph), 2*maxNodeText)]), `\nArguments: `)
		before = before[:max(0, bytes.LastIndex(before, []byte(`\n\n`)))]
		child := string(before[bytes.LastIndex(before, []byte(`\n\n`))+1:])
		if id := planID(arguments); id != "" {
			out[id] = exchangeOutput{input, containsAny(child, `\nFunctions: []`, ") WindowGroupLimit") ||
				strings.Contains(child, `\nFunctions [`) && containsAny(child, "[partial_", "[merge_")}
		}
	}
	return out
}

// planID returns the `[plan_id=7]` or `[id=#7]` that ends the arguments of an exchange.
func planID(arguments string) string {
	if id := arguments[max(0, strings.LastIndexByte(arguments, '[')):]; strings.Contains(id, "id=") {
		return id
	}
	return ""
}

// columns returns all column names, or nil: a partial list would make a checkpoint lose data.
func (o exchangeOutput) columns() []string {
	text, err := jsontext.AppendUnquote(nil, `"`+o.input+`"`)
	count, list, _ := strings.Cut(string(text), "]: [")
	if err != nil || o.combined || list == "" {
		return nil
	}
	names := columnEnd.Split(list, model.MaxColumns+1)
	if names = names[:len(names)-1]; strconv.Itoa(len(names)) != count {
		return nil
	}
	for _, name := range names {
		if name == "" || name != cleanName(name) {
			return nil
		}
	}
	return names
}
