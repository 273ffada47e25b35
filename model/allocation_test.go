package model_test

import (
	"testing"

	"github.com/karasu-project/karasu/model"
)

func FuzzParseAllocation(f *testing.F) {
	for _, s := range []string{"cpus=64&nodes=2", "cpus=8&gpu_type=a100%2Bv100&gpus=2&job_id=7_1&nodes=1&steps=failed&unit=1cpu", "gpus=0&job_id=&nodes=1", "nodes=-1", "cpus=1&steps=x"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		a, err := model.ParseAllocation(s)
		if err != nil {
			return
		}
		if again, err := model.ParseAllocation(a.String()); err != nil || again != a {
			t.Errorf("%+v is read back as %+v, %v", a, again, err)
		}
	})
}
