package advisor_test

import (
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor"
)

func TestAProgramIsUnpublishedOnlyOnceItsFetchHasEnded(t *testing.T) {
	for _, isLate := range []bool{false, true} {
		f := newFixture(t, func(o *advisor.Options) {
			o.WasLate = func(model.Topic) bool { return isLate }
			o.Unstored = func() (map[model.Topic]int, bool) {
				return map[model.Topic]int{{Infrastructure: "aws-ec2", Framework: "mpi", Algorithm: "lammps"}: 3}, false
			}
		})
		answer, err := f.Recommend(t.Context(), settings("new"), nil)
		if err != nil {
			t.Fatal(err)
		}
		if text := answer.String(); strings.Contains(text, "no peer has published") == isLate {
			t.Errorf("the fetch is late: %t, and the answer is %s", isLate, text)
		}
	}
}
