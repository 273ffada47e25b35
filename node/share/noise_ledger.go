package share

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"strings"
	"sync"

	"github.com/karasu-project/karasu/node/base/statefile"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// maxDraws is how often one median gets noise under one epsilon. Averaging four draws halves the noise.
const maxDraws = 4

// NoiseLedger remembers the noisy value that was published for each median runtime, and the privacy budget
// that the median has spent. It also remembers what was published without noise. The zero value is an empty
// ledger that is kept in memory only. A ledger belongs to one [Publisher], which serialises its use.
type NoiseLedger struct {
	file    string
	entries map[string]ledgerEntry
	// exactFile is separate, because release 0.5.0 must still be able to read and rewrite file.
	exactFile string
	exact     map[subjectID]bool
}

// ledgerEntry describes the latest draw for one median. Steps and Noisy are the log runtime before and
// after noise, in multiples of [LogStep].
type ledgerEntry struct {
	Steps   int     `json:"steps"`
	Noisy   int     `json:"noisy"`
	Epsilon float64 `json:"epsilon"`
	// Draws counts the draws since epsilon last changed.
	Draws int `json:"draws"`
	// Spent is the sum of epsilon over all draws.
	Spent float64 `json:"spent"`
}

func (e ledgerEntry) exhausted() bool { return e.Draws >= maxDraws }

// after returns the entry once it has counted d. Counting a draw again changes nothing.
func (e ledgerEntry) after(d noiseDraw) ledgerEntry {
	sameEpsilon := e.Epsilon == d.Epsilon
	repeated := sameEpsilon && e.Steps == d.Steps
	alreadyInherited := d.Inherited && e.Draws > 0
	if repeated || alreadyInherited {
		return e
	}
	next := ledgerEntry{Steps: d.Steps, Noisy: d.Noisy, Epsilon: d.Epsilon, Draws: 1, Spent: e.Spent + d.Epsilon}
	if sameEpsilon {
		next.Draws += e.Draws
	}
	return next
}

// noiseDraw is a new noisy value of a median. Its fields are exported so that a [Cache] can encode them.
type noiseDraw struct {
	Median       string
	Steps, Noisy int
	Epsilon      float64
	// Inherited is true if a release without a ledger made the draw.
	Inherited bool
}

// OpenNoiseLedger reads the ledger in a file, which is created by the first publication with noise.
// Publications without noise are noted beside it: for noise.json, in noise-exact.json.
func OpenNoiseLedger(file string) (*NoiseLedger, error) {
	l := &NoiseLedger{file: file, exactFile: strings.TrimSuffix(file, ".json") + "-exact.json"}
	if err := readLedgerFile(l.file, &l.entries, "start a new privacy budget"); err != nil {
		return nil, err
	}
	if err := readLedgerFile(l.exactFile, &l.exact, "forget which workloads were published without noise"); err != nil {
		return nil, err
	}
	return l, nil
}

// readLedgerFile leaves v unchanged if the file does not exist.
func readLedgerFile(file string, v any, effectOfDeleting string) error {
	raw, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("read the privacy budget: %w", err)
	}
	if err := json.Unmarshal(raw, v); err != nil {
		return fmt.Errorf("%s is corrupt (%w); restore it from a backup, or delete it to %s", file, err, effectOfDeleting)
	}
	return nil
}

// writeLedgerFile does nothing for a ledger that is kept in memory only.
func writeLedgerFile(file string, v any) error {
	if file == "" {
		return nil
	}
	raw, err := json.Marshal(v)
	if err == nil {
		err = statefile.Write(file, raw)
	}
	if err != nil {
		return fmt.Errorf("store the privacy budget: %w", err)
	}
	return nil
}

// entry returns the zero value for a median without a draw. l may be nil.
func (l *NoiseLedger) entry(median string) ledgerEntry {
	if l == nil {
		return ledgerEntry{}
	}
	return l.entries[median]
}

// spend stores the draws that are not stored yet. If it fails, the ledger is unchanged.
func (l *NoiseLedger) spend(draws []noiseDraw) error {
	changed := make(map[string]ledgerEntry)
	for _, d := range draws {
		last := cmp.Or(changed[d.Median], l.entries[d.Median])
		if next := last.after(d); next != last {
			changed[d.Median] = next
		}
	}
	if len(changed) == 0 {
		return nil
	}
	next := make(map[string]ledgerEntry, len(l.entries))
	maps.Copy(next, l.entries)
	maps.Copy(next, changed)
	if err := writeLedgerFile(l.file, next); err != nil {
		return err
	}
	l.entries = next
	return nil
}

// count stores what publishing the drafts reveals: their draws, or that they carry no noise.
func (l *NoiseLedger) count(drafts []Draft, epsilon float64) error {
	var draws []noiseDraw
	var subjects []subjectID
	for _, d := range drafts {
		draws = append(draws, d.draws...)
		subjects = append(subjects, subjectOf(d.Kind, d.slot()))
	}
	if epsilon == 0 {
		return l.noteExact(subjects)
	}
	return l.spend(draws)
}

// NoiseBudget is how much epsilon the published medians have spent.
type NoiseBudget struct {
	// Limit is the maximum that one median can spend with the policy's epsilon.
	Limit float64
	// Spent is the maximum that any median has spent, including under earlier values of epsilon.
	Spent float64
	// Exhausted counts the medians that have reached the limit, and so keep their last published value.
	Exhausted int
}

func (l *NoiseLedger) budget(epsilon float64) NoiseBudget {
	b := NoiseBudget{Limit: maxDraws * epsilon}
	for _, e := range l.entries {
		b.Spent = max(b.Spent, e.Spent)
		if e.Epsilon == epsilon && e.exhausted() {
			b.Exhausted++
		}
	}
	return b
}

// ledger returns p.Ledger, and creates one if it is nil. The caller holds p.mu.
func (p *Publisher) ledger() *NoiseLedger {
	if p.Ledger == nil {
		p.Ledger = new(NoiseLedger)
	}
	return p.Ledger
}

// noiseOf returns a function that gives a policy's noise. That needs the published records, which are read
// at most once, and only if a draft is built. The caller holds p.mu.
func (p *Publisher) noiseOf(policy Policy) func() (noise, error) {
	return sync.OnceValues(func() (n noise, err error) {
		n = noise{policy: policy, pseudonyms: p.Pseudonyms, ledger: p.ledger()}
		if policy.Epsilon > 0 {
			n.published, err = p.current()
		}
		return n, err
	})
}

// warnOfUncountedNoise logs if published summaries carry noise of which the ledger has no entry. Releases
// up to 0.4.0 kept no ledger.
func (p *Publisher) warnOfUncountedNoise(ctx context.Context, current map[slot]*commons.Record) {
	if p.Policy.Epsilon == 0 || len(p.ledger().entries) > 0 || p.Logger == nil {
		return
	}
	for _, r := range current {
		if r.Kind != karasuv1.RecordKind_RECORD_KIND_RUN_SUMMARY {
			continue
		}
		if s, err := commons.DecodeSummary(r); err == nil && s.NoiseScale > 0 {
			p.Logger.WarnContext(ctx, "the privacy budget does not count earlier revisions; up to release 0.4.0, share.epsilon revealed "+
				"the days on which a job ran, and its noise could be averaged away; see Upgrades in docs/guides/privacy.md")
			return
		}
	}
}
