package prediction

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	predict "github.com/karasu-project/karasu/model/runtime"
	"github.com/karasu-project/karasu/model/runtime/bellamy"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Names of the prediction methods.
const (
	defaultPrediction = "default"
	bellamyPrediction = "bellamy"
)

// Reasons why a peer's model does not suit a method.
var (
	errOnlyBellamy = errors.New("it is a Bellamy network, which only `karasu predict --method bellamy` uses")
	errNotBellamy  = errors.New("it is not a Bellamy network")
)

// Method is the model that a prediction asks for. The zero value is the default.
type Method struct {
	Bellamy bool
	Variant bellamy.Variant
}

// MethodOf returns the method that a request names. The error wraps [model.ErrInvalid].
func MethodOf(target *karasuv1.PredictionTarget) (Method, error) {
	method, variant := target.GetMethod(), target.GetVariant()
	isDefault := method == "" || method == defaultPrediction
	switch {
	case isDefault && variant != "":
		return Method{}, badInput("variant", "needs the method "+bellamyPrediction)
	case isDefault:
		return Method{}, nil
	case method != bellamyPrediction:
		return Method{}, badInput("method", fmt.Sprintf("must be %s or %s: %q", defaultPrediction, bellamyPrediction, model.Clip(method)))
	case variant == "":
		return Method{Bellamy: true, Variant: bellamy.PartialUnfreeze}, nil
	}
	var names []string
	for _, v := range bellamy.Variants {
		names = append(names, v.String())
	}
	i := slices.Index(names, variant)
	if i < 0 {
		return Method{}, badInput("variant", fmt.Sprintf("must be one of %s: %q", strings.Join(names, ", "), model.Clip(variant)))
	}
	return Method{Bellamy: true, Variant: bellamy.Variants[i]}, nil
}

// Names returns the method and variant as a response states them: empty for the default.
func (m Method) Names() (method, variant string) {
	if !m.Bellamy {
		return "", ""
	}
	return bellamyPrediction, m.Variant.String()
}

// SuitsDefaultMethod keeps published Bellamy networks out of every answer that did not ask for one.
func SuitsDefaultMethod(w *predict.Weights) error {
	if w.Family == bellamy.RoundedFamily {
		return errOnlyBellamy
	}
	return nil
}

func suitsBellamy(w *predict.Weights) error {
	if !bellamy.IsFamily(w.Family) {
		return errNotBellamy
	}
	return nil
}
