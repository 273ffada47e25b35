package handover

import (
	"testing"

	"github.com/karasu-project/karasu/node/runs/rationale"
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
	doubted := &Search{Result: size(4), IsStudy: true, Objection: rationale.Doubtful}
	late := &Search{Result: size(4), TargetSeconds: 100, Measured: []Measured{{size(4), 150, 1}, {size(8), 90, 2}, {size(16), 60, 3}}}
	interim := Decision{Baseline{Size: size(2), AwaitsSearch: true, IsInterim: true}, rationale.Suggested, rationale.Doubtful}
	withheld := Decision{Objection: rationale.Doubtful}
	first, lost, news := Events{HasOnlyDefault: true}, Events{IsCondemned: true}, Events{HasNewTrial: true}
	for name, c := range map[string]struct {
		facts  Facts
		size   uint32
		origin rationale.Origin
	}{
		"stated":                   {Facts{Present: onResult, Requested: own, IsStated: true, Search: study}, 16, rationale.Stated},
		"lost":                     {Facts{Present: onResult, Own: own, LargestTrial: size(32), Events: lost}, 16, rationale.Own},
		"lost without an own size": {Facts{Present: onResult, LargestTrial: size(32), Events: lost}, 32, rationale.LargestTrial},
		"no news":                  {Facts{Present: onResult, Search: study}, 8, rationale.Kept},
		"a later study":            {Facts{Present: onResult, Search: study, Events: news}, 4, rationale.Result},
		"a later study in doubt":   {Facts{Present: onResult, Own: own, Search: doubted, Events: news}, 8, rationale.Kept},
		"trials that tuning uses":  {Facts{Present: onResult, Search: cheapest, Events: news}, 8, rationale.Kept},
		"an edited size":           {Facts{Present: onResult, Requested: own, Own: own, Search: study}, 16, rationale.Own},
		"a tighter limit":          {Facts{Present: onResult, Possible: only(12, 16)}, 12, rationale.Kept},
		"a first run":              {Facts{Requested: own, Own: own, Search: study, Events: first}, 4, rationale.Result},
		"a first run in doubt":     {Facts{Requested: own, Own: own, Search: doubted, Events: first}, 16, rationale.Own},
		"a doubt that is lifted":   {Facts{Present: Baseline{Size: own, AwaitsSearch: true}, Search: study}, 4, rationale.Result},
		"an interim size":          {Facts{Search: doubted, Interim: interim}, 2, rationale.Suggested},
		"another interim size":     {Facts{Present: Baseline{Size: size(8), AwaitsSearch: true, IsInterim: true}, Search: doubted, Interim: interim}, 2, rationale.Suggested},
		"an imported size":         {Facts{Search: doubted, Interim: interim, Imported: own}, 16, rationale.Imported},
		"the end of an interim":    {Facts{Present: interim.Baseline, Search: study}, 4, rationale.Result},
		"a step":                   {Facts{Search: doubted, Interim: withheld}, 0, rationale.Unknown},
		"a step after nights":      {Facts{Present: interim.Baseline, Search: doubted, Interim: withheld}, 2, rationale.Kept},
		"a table":                  {Facts{BestCompleted: size(4), LargestTrial: size(32)}, 4, rationale.BestCompleted},
		"a confirmed table":        {Facts{Present: interim.Baseline, BestCompleted: size(4)}, 4, rationale.BestCompleted},
		"only a doubtful size":     {Facts{Search: doubted}, 0, rationale.Own},
		"a dearer result":          {Facts{Search: study, Possible: only(8, 16)}, 8, rationale.Nearest},
		"less memory":              {Facts{Present: onResult, Search: cheapest, PossibleBefore: only(8, 16)}, 4, rationale.Result},
		"a single process":         {Facts{Search: cheapest, Possible: only(1)}, 1, rationale.Nearest},
		"a late result":            {Facts{Search: late}, 8, rationale.Enlarged},
		"imported":                 {Facts{Imported: own}, 16, rationale.Imported},
		"nothing":                  {Facts{}, 0, rationale.Unknown},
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
