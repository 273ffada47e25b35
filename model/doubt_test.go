package model

import (
	"slices"
	"strings"
	"testing"
)

func TestEachDoubtIsReadFromItsKey(t *testing.T) {
	t.Parallel()
	for reason := range doubtTexts {
		key := Doubt{Reason: reason, Subject: `wall "time"`, Other: "big", Count: 1, Asked: 4, Checksum: 0xbeef}.Key()
		d := ParseDoubt(key)
		if d.Reason != reason || d.Key() != key || d.Validate() != nil || strings.Contains(d.String(), "{") {
			t.Errorf("%s: %q is read as %#v", reason, key, d)
		}
	}
}

// Stored approvals are keyed by these texts, and exports contain them.
func TestStoredTextsKeepTheirMeaning(t *testing.T) {
	t.Parallel()
	for key, want := range map[string]Doubt{
		`they come from an unconfirmed reading of "a b.csv" (checksum 00c0ffee)`: {Reason: DoubtGuessedReading, Subject: "a b.csv", Checksum: 0xc0ffee},
		`the column "wall" may not be their runtime (table checksum 0000002a)`:   {Reason: DoubtOtherRuntime, Subject: "wall", Checksum: 42},
		`the column "alloctres" has several models of GPU for one machine type`:  {Reason: DoubtMixedGPUs, Subject: "alloctres"},
		"some runs were replaced by other measurements":                          {Reason: DoubtReplaced},
		"unproven-gpus":         {Reason: DoubtUnprovenGPUs},
		"the node was swapping": {Reason: DoubtStated, Subject: "the node was swapping"},
	} {
		if got := ParseDoubt(key); got != want {
			t.Errorf("%q is read as %#v", key, got)
		}
	}
}

func TestARunKeepsASecondDoubt(t *testing.T) {
	t.Parallel()
	both := DoubtsFor(DoubtChangedCommand).With(DoubtOf(DoubtUnequalWork, "atoms"), Doubt{}, Doubt{Reason: DoubtChangedCommand})
	if len(both) != 2 || !slices.Equal(ParseDoubts(both.Key()), both) {
		t.Errorf("%v is exported as %q, and read as %v", both, both.Key(), ParseDoubts(both.Key()))
	}
	if own := ParseDoubts("slow disk | ticket 7"); len(own) != 1 {
		t.Errorf("a user's text became %v", own)
	}
}

func FuzzParseDoubts(f *testing.F) {
	f.Add(`the column "a\x00" may be their size | idle-cores`)
	f.Add("a trial of a ran on b ran on c; keep the job on one kind of node, as with --constraint")
	f.Add(" | ")
	f.Fuzz(func(t *testing.T, key string) {
		if one, all := ParseDoubt(key), ParseDoubts(key); one.Key() != key || all.Key() != key {
			t.Errorf("%q became %q and %q", key, one.Key(), all.Key())
		}
	})
}
