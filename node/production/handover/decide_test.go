package handover

import (
	"testing"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestDecide(t *testing.T) {
	size := func(n uint32) *karasuv1.Configuration {
		return &karasuv1.Configuration{MachineType: "batch", ScaleOut: n}
	}
	only := func(n ...uint32) *karasuv1.PossibleSizes {
		return &karasuv1.PossibleSizes{MachineType: "batch", ScaleOuts: n}
	}
	onResult, own := Baseline{Size: size(8), FromSearch: true}, size(16)
	study, cheapest := &Search{Result: size(4), IsStudy: true}, &Search{Result: size(4)}
	doubted := &Search{Result: size(4), IsStudy: true, Objection: Doubtful}
	late := &Search{Result: size(4), TargetSeconds: 100, Measured: []Measured{{size(4), 150, 1}, {size(8), 90, 2}, {size(16), 60, 3}}}
	first, lost, news := Events{HasOnlyDefault: true}, Events{IsCondemned: true}, Events{HasNewTrial: true}
	for name, c := range map[string]struct {
		facts  Facts
		size   uint32
		origin Origin
	}{
		"stated":                   {Facts{Present: onResult, Requested: own, IsStated: true, Search: study}, 16, Stated},
		"lost":                     {Facts{Present: onResult, Own: own, LargestTrial: size(32), Events: lost}, 16, Own},
		"lost without an own size": {Facts{Present: onResult, LargestTrial: size(32), Events: lost}, 32, LargestTrial},
		"no news":                  {Facts{Present: onResult, Search: study}, 8, Kept},
		"a later study":            {Facts{Present: onResult, Search: study, Events: news}, 4, Result},
		"a later study in doubt":   {Facts{Present: onResult, Own: own, Search: doubted, Events: news}, 8, Kept},
		"trials that tuning uses":  {Facts{Present: onResult, Search: cheapest, Events: news}, 8, Kept},
		"an edited size":           {Facts{Present: onResult, Requested: own, Own: own, Search: study}, 16, Own},
		"a tighter limit":          {Facts{Present: onResult, Possible: only(12, 16)}, 12, Kept},
		"a first run":              {Facts{Requested: own, Own: own, Search: study, Events: first}, 4, Result},
		"a first run in doubt":     {Facts{Requested: own, Own: own, Search: doubted, Events: first}, 16, Own},
		"a doubt that is lifted":   {Facts{Present: Baseline{Size: own, AwaitsSearch: true}, Search: study}, 4, Result},
		"only a doubtful size":     {Facts{Search: doubted}, 4, Result},
		"a dearer result":          {Facts{Search: study, Possible: only(8, 16)}, 8, Nearest},
		"less memory":              {Facts{Present: onResult, Search: cheapest, PossibleBefore: only(8, 16)}, 4, Result},
		"a single process":         {Facts{Search: cheapest, Possible: only(1)}, 1, Nearest},
		"a late result":            {Facts{Search: late}, 8, Enlarged},
		"imported":                 {Facts{Imported: own}, 16, Imported},
		"nothing":                  {Facts{}, 0, Unknown},
	} {
		if d := Decide(c.facts); d.Size.GetScaleOut() != c.size || d.Origin != c.origin {
			t.Errorf("%s: got %+v, want %d as %s", name, d, c.size, c.origin)
		}
		if !c.facts.NeedsSearch() {
			c.facts.Search = nil
			if d := Decide(c.facts); d.Size.GetScaleOut() != c.size {
				t.Errorf("%s: the size depends on a search that is said not to be needed", name)
			}
		}
	}
}
