package config

import (
	"fmt"

	"github.com/karasu-project/karasu/model/labels"
)

// LabelsConfig changes which labels count as one program. Each label is "framework/algorithm".
type LabelsConfig struct {
	// Aliases maps a label to the program that it counts as.
	Aliases map[string]string `toml:"aliases"`
	// Separate has the labels that count as no other.
	Separate []string `toml:"separate"`
}

// Rule returns the built-in spellings with these changes.
func (c LabelsConfig) Rule() (labels.Rule, error) {
	rule, err := labels.New(c.Aliases, c.Separate)
	if err != nil {
		return labels.Rule{}, fmt.Errorf("labels.%w", err)
	}
	return rule, nil
}
