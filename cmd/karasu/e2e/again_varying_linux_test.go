package e2e

import (
	"fmt"
	"testing"
)

// variation is a part of a command that differs in every call. Its text has a verb for the number of the call.
type variation struct {
	text       string
	isInScript bool
	// swing is how much longer every other call takes.
	swing float64
	// defaultTrials is the most that all calls may take together without --max-runs, if the runtime is steady.
	defaultTrials int
}

var variations = map[string]variation{
	"date":               {text: "2026-11-%02d", swing: 0.5, defaultTrials: 10},
	"date in a script":   {text: "# Sat Jan %2d 18:30:21 UTC 2027", isInScript: true, swing: 0.5, defaultTrials: 10},
	"counter":            {text: "%d", swing: 0.15, defaultTrials: 30},
	"ID":                 {text: "--run-id %d", swing: 0.15, defaultTrials: 10},
	"ID in a script":     {text: "RUN_ID=a%dfe", isInScript: true, swing: 0.15, defaultTrials: 10},
	"number in a script": {text: "night=%d", isInScript: true, swing: 0.15, defaultTrials: 30},
}

// call makes one call of a study, and checks the trials of all calls so far.
func (v variation) call(c *career, number int, flags string, maxTrials int) {
	line, text := c.searchLine(flags), fmt.Sprintf(v.text, number)
	if v.isInScript {
		writeFile(c.t, c.folder, "md.sh", changingScript+text+"\n")
	} else {
		line += " " + text
	}
	c.t.Log(c.types(line, "", 0))
	if c.started() > maxTrials {
		c.t.Fatalf("call %d has reached %d trials, want at most %d", number, c.started(), maxTrials)
	}
}

var lawsOfVariations = map[string]func(*career, variation){
	"a stated limit holds": func(c *career, v variation) {
		for number := 1; number <= 5; number++ {
			factor := 1 + v.swing*float64(number%2)
			c.become(largeWave.times(factor, factor))
			v.call(c, number, "--max-runs 9", 9)
		}
	},
	"the default limit holds": func(c *career, v variation) {
		const trialsOfACheck = 3
		for number := 1; number <= 1+v.defaultTrials/trialsOfACheck; number++ {
			v.call(c, number, "", v.defaultTrials)
		}
		c.answers(12)
	},
	"one trial a call makes progress": func(c *career, v variation) {
		for number := 1; number <= 9; number++ {
			v.call(c, number, fmt.Sprint("--max-runs ", number), number)
		}
		c.answers(12)
	},
}

func TestACommandThatDiffersInEveryCall(t *testing.T) {
	t.Parallel()
	for kind, v := range variations {
		for name, law := range lawsOfVariations {
			t.Run(kind+"/"+name, func(t *testing.T) {
				t.Parallel()
				law(beginExample(t), v)
			})
		}
	}
}
