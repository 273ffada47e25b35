package report

import (
	"bytes"
	"testing"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// TestEvidenceInWords: people read times, shares and ranges, not logarithms and seconds.
func TestEvidenceInWords(t *testing.T) {
	var out bytes.Buffer
	PrintEvidence(&out, &karasuv1.ElasticDecision{Evidence: []*karasuv1.ElasticEvidence{
		{Name: "speed-up", Value: .9202}, {Name: "speed-up, standard deviation of the logarithm", Value: .1},
		{Name: "time left before", Value: 30450, Unit: "s"},
		{Name: "units after", Value: 2, Unit: "units"},
		{Name: "elasticity of speed at the new size", Value: .5},
		{Name: "knee", Value: 4, Unit: "units"}, {Name: "knee, standard deviation of the logarithm", Value: .4},
		{Name: "measured at 2 workers over 7 min", Value: 18.42, Unit: "pushes/s"},
		{Name: "most used", Unit: "bytes"}, {Name: "growth", Value: 3 << 20, Unit: "bytes a step"},
		{Name: "share of its cores used by ps-0", Value: .97}, {Name: "step of w-3 beside the median", Value: 2.3},
		{Name: "a figure of tomorrow", Value: 12},
	}})
	const want = `   FIGURE                                                       VALUE           80% RANGE
   speed after the change                          x 0.92 (8% slower)    x 0.81 to x 1.05
   time left before                                          8h27m30s                   -
   worker cores after                                        16 cores                   -
   speed-up from 10% more workers at the new size                4.9%                   -
   diminishing returns from                                  32 cores  19.2 to 53.4 cores
   measured at 2 workers over 7 min                    18.42 pushes/s                   -
   growth                                              3 MiB per step                   -
   CPU utilisation of ps-0                                        97%                   -
   step time of w-3 / median                                   x 2.30                   -
   a figure of tomorrow                                            12                   -
`
	if got := out.String(); got != want {
		t.Errorf("%s", got)
	}
}
