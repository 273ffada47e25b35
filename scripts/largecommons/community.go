package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/schollz/progressbar/v3"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/share"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// The shape of the synthetic community, whatever its number of records.
const (
	organisations         = 1000
	programs              = 600
	programsPerAuthor     = 24
	daysOfPublication     = 90
	smallProgram          = "tinysolver"
	jobsOfTheSmallProgram = 20
)

// programName returns a name of letters alone, because digits would count as the version of one program.
func programName(i int) string {
	return fmt.Sprintf("code%c%c", 'a'+rune(i/26), 'a'+rune(i%26))
}

func topicOf(program string) model.Topic {
	return model.Topic{Infrastructure: "aws-ec2", Framework: "mpi", Algorithm: program}
}

// scalingStudy returns the drafts that the default policy makes of one study: a summary and a support model.
func scalingStudy(random *rand.Rand) []share.Draft {
	workload := model.Workload{Infrastructure: "aws-ec2", Framework: "mpi", Algorithm: smallProgram, Job: "study", InputBytes: 20e9}
	serialShare := 0.01 + 0.05*random.Float64()
	var runs []model.Run
	for nodes := 1; nodes <= 16; nodes *= 2 {
		seconds := 5000 * (serialShare + (1-serialShare)/float64(nodes)) * math.Exp(0.03*random.NormFloat64())
		size := model.Configuration{MachineType: "m5.2xlarge", ScaleOut: nodes}
		runs = append(runs, model.Run{Workload: workload, Configuration: size, RuntimeSeconds: seconds, Outcome: model.OK})
	}
	resources := func(_, _ string) (model.Resources, bool, bool) {
		return model.Resources{VCPUs: 8, MemoryGiB: 32}, true, true
	}
	drafts, _ := share.Prepare(runs, share.DefaultPolicy(), share.NewPseudonymizer(make([]byte, sha256.Size)), resources)
	return drafts
}

// author signs the records of one organisation.
type author struct {
	name    string
	key     crypto.PrivKey
	signed  []*commons.Record
	records map[model.Topic]int
}

func newAuthor(number int) (*author, error) {
	name := fmt.Sprintf("organisation %d", number)
	seed := sha256.Sum256([]byte(name))
	key, _, err := crypto.GenerateEd25519Key(bytes.NewReader(seed[:]))
	return &author{name: name, key: key, records: map[model.Topic]int{}}, err
}

func (a *author) sign(r *karasuv1.Record, body proto.Message) (err error) {
	r.Organisation, r.Revision = a.name, 1
	if r.Body, err = proto.Marshal(body); err != nil {
		return err
	}
	signed, err := commons.Seal(a.key, r)
	a.signed = append(a.signed, signed)
	return err
}

// publish signs a study under a pseudonym of its own.
func (a *author) publish(study []share.Draft, topic model.Topic, created time.Time, random *rand.Rand) (err error) {
	pseudonym := fmt.Sprintf("%016x%016x", random.Uint64(), random.Uint64())
	for _, draft := range study {
		r := &karasuv1.Record{
			Topic: topic.String(), Kind: draft.Kind, Created: created.Unix(),
			NotAfter: created.Add(share.DefaultValidFor).Unix(), KeepUntil: created.Add(commons.LastingLifetime).Unix(),
		}
		var body proto.Message
		if draft.Kind == karasuv1.RecordKind_RECORD_KIND_RUN_SUMMARY {
			summary := &karasuv1.RunSummary{}
			err = errors.Join(err, proto.Unmarshal(draft.Body, summary))
			summary.Workload, r.Key, body = pseudonym, commons.SummaryKey(pseudonym), summary
		} else {
			weights := &karasuv1.SupportModel{}
			err = errors.Join(err, proto.Unmarshal(draft.Body, weights))
			weights.Workload, r.Key, body = pseudonym, commons.ModelKey(pseudonym), weights
		}
		err = errors.Join(err, a.sign(r, body))
		a.records[topic]++
	}
	return err
}

// announce signs the list of the author's topics, as a running member does.
func (a *author) announce(now time.Time) error {
	var served []commons.Served
	for _, topic := range slices.SortedFunc(maps.Keys(a.records), func(x, y model.Topic) int { return strings.Compare(x.String(), y.String()) }) {
		served = append(served, commons.Served{Topic: topic, Records: a.records[topic], Organisations: 1})
	}
	return a.sign(&karasuv1.Record{
		Topic: commons.ControlTopic().String(), Kind: karasuv1.RecordKind_RECORD_KIND_ANNOUNCEMENT, Key: commons.AnnouncementKey,
		Created: now.Unix(), NotAfter: now.Add(48 * time.Hour).Unix(),
	}, commons.EncodeAnnouncement(served))
}

// fill writes a community of about so many records to a new commons.
func fill(ctx context.Context, dir string, records int) (err error) {
	db, err := commons.OpenDB(dir, commons.Options{})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	random := rand.New(rand.NewPCG(1, 2))
	studies := make([][]share.Draft, 50)
	for i := range studies {
		studies[i] = scalingStudy(random)
	}
	now := time.Now().UTC()
	progress := progressbar.Default(organisations, "signing")
	for number := range organisations {
		a, err := newAuthor(number)
		if err != nil {
			return err
		}
		for job := range records / organisations / len(studies[0]) {
			program := programName((number*7 + job%programsPerAuthor) % (programs - 1))
			if job == 0 && number < jobsOfTheSmallProgram {
				program = smallProgram
			}
			created := now.Truncate(24*time.Hour).AddDate(0, 0, -random.IntN(daysOfPublication))
			err = errors.Join(err, a.publish(studies[random.IntN(len(studies))], topicOf(program), created, random))
		}
		if err = errors.Join(err, a.announce(now)); err != nil {
			return err
		}
		if _, err := db.PutAll(ctx, a.signed, false); err != nil {
			return err
		}
		_ = progress.Add(1)
	}
	return nil
}
