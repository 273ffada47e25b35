package jobs

import (
	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// Configuration converts a validated message; nil is the zero value.
func Configuration(m *karasuv1.Configuration) model.Configuration {
	return model.Configuration{MachineType: m.GetMachineType(), ScaleOut: int(m.GetScaleOut())}
}

// ToConfigurations validates and converts messages.
func ToConfigurations(messages []*karasuv1.Configuration) ([]model.Configuration, error) {
	out := make([]model.Configuration, 0, len(messages))
	for _, m := range messages {
		c, err := wire.ToConfiguration(m)
		if err != nil {
			return nil, err
		}
		out = append(out, c)
	}
	return out, nil
}

// FromConfigurations is the inverse of [ToConfigurations].
func FromConfigurations(all []model.Configuration) (out []*karasuv1.Configuration) {
	for _, c := range all {
		out = append(out, wire.FromConfiguration(c))
	}
	return out
}
