package report

import (
	"bytes"
	"encoding/json"
	"errors"

	"google.golang.org/protobuf/encoding/protojson"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Studies has the goals and sizes of scaling studies by job, which an export writes beside their trials.
type Studies map[string]string

// StudiesOf returns those of some searches that are scaling studies.
func StudiesOf(searches []*karasuv1.SearchState) (Studies, error) {
	studies := Studies{}
	for _, search := range searches {
		s := search.GetSettings()
		if s.GetMinEfficiency() == 0 {
			continue
		}
		encoded, err := protojson.MarshalOptions{UseProtoNames: true}.Marshal(&karasuv1.SearchSettings{
			MinEfficiency: s.GetMinEfficiency(), Solo: s.GetSolo(), MachineTypes: s.GetMachineTypes(), ScaleOuts: s.GetScaleOuts(),
			Configurations: s.GetConfigurations(), MachineTypesAssumed: s.GetMachineTypesAssumed(), ScaleOutsAssumed: s.GetScaleOutsAssumed(),
		})
		var compact bytes.Buffer // protojson varies its spaces
		if err = errors.Join(err, json.Compact(&compact, encoded)); err != nil {
			return nil, err
		}
		studies[s.GetWorkload().GetJob()] = compact.String()
	}
	return studies, nil
}

// of returns the study of which a run is a trial, or "".
func (s Studies) of(r *karasuv1.Run) string {
	if !r.GetTrial() {
		return ""
	}
	return s[r.GetWorkload().GetJob()]
}

// ParseStudy reads a value of [Studies]. The settings lack a workload.
func ParseStudy(text string) (*karasuv1.SearchSettings, error) {
	settings := new(karasuv1.SearchSettings)
	if err := (protojson.UnmarshalOptions{DiscardUnknown: true}).Unmarshal([]byte(text), settings); err != nil || settings.GetMinEfficiency() == 0 {
		return nil, errors.New("is not a study as karasu export writes it; clear the cell to import only the run")
	}
	return settings, nil
}
