package commons_test

import (
	"fmt"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

func summaryOnGPUs(gpuModel string, sizes int) model.Summary {
	s := summary()
	s.StatesAccelerators, s.Points = true, nil
	for count := range sizes {
		s.Points = append(s.Points, model.Point{
			Configuration: model.Configuration{MachineType: "custom-0123456789ab", ScaleOut: count + 1}, OK: 1,
			Resources: model.Resources{VCPUs: 8, MemoryGiB: 64, Accelerated: true, Accelerators: 1, GPUModel: gpuModel},
		})
	}
	return s
}

func TestOnlyBuiltinGPUModelsAreSentOrBelieved(t *testing.T) {
	for name, want := range map[string]string{"l40s": "l40s", "a100": "a100", "prototype-7": "", "a100-1g.5gb": "", "\x1b[2J": ""} {
		body := commons.EncodeSummary(summaryOnGPUs(name, 2))
		if sent := body.GetConfigurations()[0].GetAccelerators().GetModel(); sent != want {
			t.Errorf("%q is sent as %q", name, sent)
		}
		body.GetConfigurations()[0].Accelerators.Model = name
		got, err := commons.DecodeSummary(with(t, kindSummary, commons.SummaryKey(pseudonym), body))
		if err != nil || got.Points[0].Resources.GPUModel != want {
			t.Errorf("%q is received as %+v (%v)", name, got.Points, err)
		}
	}
}

// A release that does not know the models counts them as unknown fields, of which it accepts 4,096 bytes.
func TestGPUModelsNeverMakeASummaryTooNewForARelease(t *testing.T) {
	for sizes, wantsModels := range map[int]bool{2: true, 250: true, 300: false, 600: false} {
		t.Run(fmt.Sprint(sizes), func(t *testing.T) {
			body := commons.EncodeSummary(summaryOnGPUs("a100-80", sizes))
			known := proto.CloneOf(body)
			for _, c := range known.GetConfigurations() {
				c.Accelerators = nil
			}
			hasModels := body.GetConfigurations()[0].GetAccelerators().GetModel() != ""
			if unknown := proto.Size(body) - proto.Size(known); hasModels != wantsModels || unknown > 4096 {
				t.Errorf("the summary has %d bytes that the first release does not know, and models: %t", unknown, hasModels)
			}
			if want := (&karasuv1.Accelerators{Present: true, Count: 1}); !hasModels && !proto.Equal(body.GetConfigurations()[0].GetAccelerators(), want) {
				t.Errorf("the number of GPUs is lost too: %v", body.GetConfigurations()[0])
			}
		})
	}
}
