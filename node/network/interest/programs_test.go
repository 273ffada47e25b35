package interest

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/labels"
	"github.com/karasu-project/karasu/node/network/exchange"
)

var gromacs, secret = labels.Label{Framework: "mpi", Algorithm: "gromacs"}, labels.Label{Framework: "spark", Algorithm: "merger-plans"}

// hub is a network in which a node learns of the topics from its first session.
type hub struct {
	topics             map[model.Topic]int
	isDown, subscribes bool
	// release, if set, delays every session until it is closed.
	release chan struct{}

	mu       sync.Mutex
	sessions [][]exchange.Pattern
}

func (h *hub) FetchFirst(_ context.Context, patterns []exchange.Pattern) bool {
	if h.release != nil {
		<-h.release
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.isDown {
		h.sessions = append(h.sessions, patterns)
	}
	return !h.isDown
}

func (h *hub) Published() map[model.Topic]int {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.sessions) == 0 {
		return nil
	}
	return maps.Clone(h.topics)
}

func (h *hub) Subscribes(exchange.Pattern) bool { return h.subscribes }
func (*hub) CaughtUp() bool                     { return false }
func (*hub) FirstExchangeUnfinished() bool      { return true }

func open(t *testing.T, h *hub, file string) *Programs {
	t.Helper()
	p, err := New(Options{Network: h, KeepsUsedOnly: !h.subscribes, File: file, HasJoined: true, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Close)
	return p
}

func newFile(t *testing.T) string { return filepath.Join(t.TempDir(), "asked.json") }

func TestAProgramIsKeptInEverySpelling(t *testing.T) {
	spelled := labels.Label{Framework: "openmpi", Algorithm: "gromacs-2023"}
	h, file := &hub{topics: map[model.Topic]int{gromacs.On("aws-ec2"): 3, spelled.On("gcp"): 2, {Infrastructure: "gcp", Framework: "mpi", Algorithm: "wrf"}: 9}}, newFile(t)
	p := open(t, h, file)
	p.Ask(t.Context(), gromacs)
	p.Ask(t.Context(), gromacs)
	if want := "[[] [*/mpi/gromacs */openmpi/gromacs-2023]]"; fmt.Sprint(h.sessions) != want || p.WasLate(gromacs) {
		t.Errorf("the sessions are %v, want %s", h.sessions, want)
	}

	offline := open(t, &hub{isDown: true}, file)
	offline.Ask(t.Context(), gromacs)
	if got := offline.Patterns(); len(got) != 2 || offline.WasLate(gromacs) {
		t.Errorf("after a restart, the patterns are %v, and the program counts as arriving: %t", got, offline.WasLate(gromacs))
	}
	if offline.Ask(t.Context(), secret); !offline.WasLate(secret) {
		t.Error("a program that could not be fetched does not count as arriving")
	}
}

func TestAPrivateLabelIsNeverSent(t *testing.T) {
	for _, subscribes := range []bool{false, true} {
		h := &hub{subscribes: subscribes, topics: map[model.Topic]int{gromacs.On("gcp"): 2}}
		p := open(t, h, newFile(t))
		p.Use(secret)
		p.Ask(t.Context(), secret)
		p.Ask(t.Context(), gromacs)
		p.Close()
		sent := fmt.Sprint(h.sessions, p.Patterns())
		if strings.Contains(sent, secret.Algorithm) || !strings.Contains(sent, gromacs.Algorithm) {
			t.Errorf("subscribes to everything: %t; the node sends %s", subscribes, sent)
		}
	}
}

func TestAProgramIsFetchedOnceAPeerHasPublishedIt(t *testing.T) {
	h := &hub{topics: map[model.Topic]int{}}
	p := open(t, h, newFile(t))
	p.Ask(t.Context(), gromacs)
	h.mu.Lock()
	h.topics[gromacs.On("gcp")] = 2
	h.mu.Unlock()
	if p.Ask(t.Context(), gromacs); fmt.Sprint(p.Patterns()) != "[*/mpi/gromacs]" {
		t.Errorf("the patterns are %v", p.Patterns())
	}
}

func TestALateAnswerIsNamedUntilTheNextQuestion(t *testing.T) {
	h := &hub{subscribes: true, release: make(chan struct{})}
	p := open(t, h, newFile(t))
	impatient, cancel := context.WithCancel(t.Context())
	cancel()
	p.Ask(impatient, gromacs)
	if got := p.Arriving(); !slices.Equal(got, []string{"mpi/gromacs"}) || !p.WasLate(gromacs) {
		t.Errorf("arriving are %v", got)
	}
	close(h.release)
	if p.Ask(t.Context(), gromacs); len(p.Arriving()) > 0 || p.WasLate(gromacs) {
		t.Errorf("arriving are still %v", p.Arriving())
	}
}

func TestPeersAndQuestionsCannotGrowThePatternsWithoutBound(t *testing.T) {
	h := &hub{topics: map[model.Topic]int{}}
	for i := range 2 * MaxSpellings {
		h.topics[model.Topic{Infrastructure: "gcp", Framework: "mpi", Algorithm: fmt.Sprint("gromacs-v", i)}] = i
	}
	p := open(t, h, newFile(t))
	for range 3 {
		p.Ask(t.Context(), gromacs)
	}
	if got := len(p.Patterns()); got != MaxSpellings {
		t.Errorf("one program has %d patterns", got)
	}
	var kept keptLabels
	for i := range 2 * MaxKept {
		kept = kept.with([]labels.Label{{Framework: "mpi", Algorithm: fmt.Sprint("code", i)}, gromacs}, i == 0)
	}
	if len(kept) != MaxKept || kept[MaxKept-1] != (keptLabel{"mpi", "gromacs", true}) {
		t.Errorf("%d labels are kept, the last of which is %v", len(kept), kept[len(kept)-1])
	}
}

func TestMoreProgramsThanAreKeptAreAllFetched(t *testing.T) {
	h, programs := &hub{topics: map[model.Topic]int{}}, []labels.Program{}
	p := open(t, h, newFile(t))
	for i := range MaxKept + 50 {
		l := labels.Label{Framework: "mpi", Algorithm: fmt.Sprint("code", i)}
		h.topics[l.On("gcp")], programs = 1, append(programs, p.Labels.Program(l))
	}
	if !p.fetch(programs) || len(slices.Concat(h.sessions...)) != len(programs) {
		t.Errorf("%d of %d programs were fetched", len(slices.Concat(h.sessions...)), len(programs))
	}
}

func FuzzReadKept(f *testing.F) {
	for _, text := range []string{`{"labels":[{"framework":"mpi","algorithm":"wrf"}]}`, `{"labels":[{"framework":"*","algorithm":"*"}]}`, `{"labels":`, ``} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		file := newFile(t)
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		kept, _ := readKept(file)
		for _, k := range kept {
			if _, err := exchange.ParsePattern(patternOf(k.label()).String()); err != nil || k.Algorithm == exchange.Wildcard {
				t.Errorf("a peer would reject or misread %v", k)
			}
		}
	})
}
