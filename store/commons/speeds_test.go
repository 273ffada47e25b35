package commons_test

import (
	"errors"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/libp2p/go-libp2p/core/crypto"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

const kindSpeeds = karasuv1.RecordKind_RECORD_KIND_TRAINING_SPEEDS

func speeds() *karasuv1.TrainingSpeeds {
	return &karasuv1.TrainingSpeeds{Curves: []*karasuv1.SpeedCurve{
		{Mode: "allreduce", MachineType: "g5.12xlarge", GlobalBatch: 1536, WorkerGpus: 4, WorkerCores: 48, Workers: []uint32{1, 4}, LogSpeeds: []float64{0, 1.35}},
		{Mode: "async", MachineType: "t2.2xlarge", Batch: 16, Servers: 1, Workers: []uint32{2}, LogSpeeds: []float64{-1}},
	}}
}

func TestInvalidSpeedsAreRejected(t *testing.T) {
	if err := commons.ValidateBody(with(t, kindSpeeds, commons.SpeedsKey, speeds())); err != nil {
		t.Fatal(err)
	}
	if err := commons.ValidateBody(with(t, kindSpeeds, "other", speeds())); !errors.Is(err, commons.ErrMalformed) {
		t.Errorf("under another key: %v", err)
	}
	type record = karasuv1.TrainingSpeeds
	for name, change := range map[string]func(*record){
		"no curve":           func(m *record) { m.Curves = nil },
		"unsorted curves":    func(m *record) { slices.Reverse(m.Curves) },
		"a duplicate":        func(m *record) { m.Curves[1] = m.Curves[0] },
		"an unknown mode":    func(m *record) { m.Curves[1].Mode = "zero" },
		"no machine type":    func(m *record) { m.Curves[0].MachineType = "" },
		"no batch":           func(m *record) { m.Curves[1].Batch = 0 },
		"a huge batch":       func(m *record) { m.Curves[1].Batch = math.MaxUint32 },
		"async global batch": func(m *record) { m.Curves[1].GlobalBatch = 64 },
		"NaN cores":          func(m *record) { m.Curves[0].WorkerCores = math.NaN() },
		"too many GPUs":      func(m *record) { m.Curves[0].WorkerGpus = commons.MaxTrainingGPUs + 1 },
		"too many servers":   func(m *record) { m.Curves[1].Servers = commons.MaxTrainingReplicas + 1 },
		"a missing speed":    func(m *record) { m.Curves[0].LogSpeeds = []float64{0} },
		"no size":            func(m *record) { m.Curves[0].Workers, m.Curves[0].LogSpeeds = nil, nil },
		"no workers":         func(m *record) { m.Curves[0].Workers[0] = 0 },
		"a repeated size":    func(m *record) { m.Curves[0].Workers[0] = 4 },
		"too many workers":   func(m *record) { m.Curves[0].Workers[1] = commons.MaxTrainingReplicas + 1 },
		"a NaN speed":        func(m *record) { m.Curves[0].LogSpeeds[0] = math.NaN() },
		"an absurd speed":    func(m *record) { m.Curves[0].LogSpeeds[0] = commons.MaxLogSpeed + 1 },
		"too many sizes": func(m *record) {
			c := m.Curves[0]
			for n := range uint32(commons.MaxSpeedSizes) {
				c.Workers, c.LogSpeeds = append(c.Workers, 5+n), append(c.LogSpeeds, 2)
			}
		},
		"too many curves": func(m *record) {
			for n := range uint32(commons.MaxSpeedCurves) {
				c := proto.CloneOf(m.Curves[1])
				c.Batch += 1 + n
				m.Curves = append(m.Curves, c)
			}
		},
	} {
		m := speeds()
		change(m)
		if err := commons.ValidateBody(with(t, kindSpeeds, commons.SpeedsKey, m)); !errors.Is(err, commons.ErrMalformed) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestSpeedsOfATopic(t *testing.T) {
	db := openDB(t, t.TempDir(), &clock{noon})
	vit := model.Topic{Infrastructure: "aws-ec2", Framework: "pytorch", Algorithm: "vit"}
	valid, err := proto.Marshal(speeds())
	if err != nil {
		t.Fatal(err)
	}
	put := func(key crypto.PrivKey, topic model.Topic, body []byte) *commons.Record {
		r := seal(t, key, func(r *karasuv1.Record) {
			r.Topic, r.Kind, r.Key, r.Body = topic.String(), kindSpeeds, commons.SpeedsKey, body
		})
		if _, err := db.Put(t.Context(), r, false); err != nil {
			t.Fatal(err)
		}
		return r
	}
	self := put(newKey(t), vit, valid).By()
	put(newKey(t), model.Topic{Infrastructure: "aws-ec2", Framework: "pytorch", Algorithm: "bert"}, valid)
	put(newKey(t), vit, []byte("\xff\xff")) // an invalid body, which older Karasu versions store without validation
	peer := put(newKey(t), vit, valid)

	q := commons.NewThroughputs(db)
	if got, err := q.Speeds(vit, self, strings.EqualFold); err != nil || len(got) != 1 || got[0].Author != peer.Author || len(got[0].Curves) != 2 {
		t.Errorf("%+v, %v", got, err)
	}
	for range commons.MaxThroughputAuthors {
		put(newKey(t), vit, valid)
	}
	if got, err := q.Speeds(vit, self, strings.EqualFold); err != nil || len(got) != commons.MaxThroughputAuthors {
		t.Errorf("%d authors, %v", len(got), err)
	}
}

func FuzzDecodeSpeeds(f *testing.F) {
	seed, err := proto.Marshal(speeds())
	if err != nil {
		f.Fatal(err)
	}
	f.Add(seed)
	f.Fuzz(func(t *testing.T, body []byte) {
		m, err := commons.DecodeSpeeds(&commons.Record{Kind: kindSpeeds, Body: body})
		if err != nil {
			if !errors.Is(err, commons.ErrMalformed) {
				t.Fatal(err)
			}
			return
		}
		for _, c := range m.GetCurves() {
			workers := c.GetWorkers()
			if len(workers) != len(c.GetLogSpeeds()) || !slices.IsSorted(workers) || workers[0] == 0 {
				t.Fatalf("curve %v", c)
			}
			for _, log := range c.GetLogSpeeds() {
				if speed := math.Exp(log); !(speed > 0) || math.IsInf(speed, 0) {
					t.Fatalf("curve %v", c)
				}
			}
		}
	})
}
