package interest

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/karasu-project/karasu/model/labels"
	"github.com/karasu-project/karasu/node/base/statefile"
	"github.com/karasu-project/karasu/node/network/exchange"
)

// MaxKept limits the labels that a node wants because it was asked about them. Every session names them, together with
// up to 64 configured patterns and the 128 topics that an organisation may publish in.
const MaxKept = 256

// keptLabel is a label whose records the node wants on every infrastructure.
type keptLabel struct {
	Framework string `json:"framework"`
	Algorithm string `json:"algorithm"`
	// Fetched reports that a peer has sent all of its records at least once.
	Fetched bool `json:"fetched"`
}

func (k keptLabel) label() labels.Label {
	return labels.Label{Framework: k.Framework, Algorithm: k.Algorithm}
}

func patternOf(l labels.Label) exchange.Pattern { return exchange.ProgramOf(l.On("")) }

// keptLabels has the label that was asked about last at its end.
type keptLabels []keptLabel

// with returns the labels after a question about some. It drops those that were asked about longest ago if there are too many.
func (k keptLabels) with(asked []labels.Label, isFetched bool) keptLabels {
	k = slices.Clone(k)
	for _, l := range asked {
		entry := keptLabel{l.Framework, l.Algorithm, isFetched}
		if at := slices.IndexFunc(k, func(old keptLabel) bool { return old.label() == l }); at >= 0 {
			entry.Fetched = entry.Fetched || k[at].Fetched
			k = slices.Delete(k, at, at+1)
		}
		k = append(k, entry)
	}
	return k[max(len(k)-MaxKept, 0):]
}

// keptFile is the format of the file in which the labels outlast a restart.
type keptFile struct {
	Labels keptLabels `json:"labels"`
}

func readKept(path string) (keptLabels, error) {
	raw, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	var file keptFile
	if err == nil {
		err = json.Unmarshal(raw, &file)
	}
	for _, k := range file.Labels {
		err = errors.Join(err, k.label().On("any").Validate())
	}
	if err != nil {
		return nil, fmt.Errorf("%s is unreadable, so each program is fetched again when you next ask about it: %w", path, err)
	}
	return file.Labels[max(len(file.Labels)-MaxKept, 0):], nil
}

func writeKept(path string, k keptLabels) error { return statefile.WriteJSON(path, keptFile{k}) }
