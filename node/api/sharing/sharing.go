// Package sharing keeps the published records in step with the private store, and reads
// the records and models of peers.
package sharing

import (
	"context"
	"fmt"
	"log/slog"
	"sync"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/labels"
	"github.com/karasu-project/karasu/node/base/users"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/network/exchange"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/node/training/elastic"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/store/commons"
)

// Options are the dependencies of a [Service]. All are required.
type Options struct {
	Config  config.Config
	Private *jobs.Store
	Commons *commons.DB
	Signer  *commons.Signer
	Catalog *catalog.Catalog
	Lookup  share.MachineLookup
	Labels  labels.Rule
	Hold    *Hold
	// NoiseFile holds the privacy budget.
	NoiseFile string
	// QuotaFile holds the users' shares of the quota.
	QuotaFile string
	// RecoveredFile lists the studies that peers have returned.
	RecoveredFile string
	// RetractionsFile lists the retractions that the home has signed, and those that it had forgotten.
	RetractionsFile string
	// Ignores reports whether the operator has excluded a site's user.
	Ignores func(users.User) bool
	// Publish stores and sends signed records.
	Publish func(context.Context, []*commons.Record) error
	// Near reports whether a host of an organisation is connected.
	Near func(peer.ID) bool
	// Finished lists the finished training jobs.
	Finished func() []elastic.Finished
	Logger   *slog.Logger
}

// Service publishes and retracts records. It is safe for concurrent use.
type Service struct {
	Checker
	commons  *commons.DB
	signer   *commons.Signer
	catalog  *catalog.Catalog
	finished func() []elastic.Finished
	ignores  func(users.User) bool
	logger   *slog.Logger

	publisher   *share.Publisher
	retracted   retracted
	recovered   *recovered
	retractions *retractionLog
	reviews     reviews
	holds       doubtHolds
	compared    comparisons
	hold        *Hold
	// unnamed is the result of [config.Config.Unnamed].
	unnamed bool
	// acceleratorsUnset is true if config.toml has no value for share.accelerators.
	acceleratorsUnset bool
	// announces reports whether the node publishes its list of topics.
	announces bool
	// announcesOwnOnly is the result of [config.Config.AnnouncesOwnOnly].
	announcesOwnOnly bool
	// stageModels are those that peers share.
	stageModels     *commons.StageModels
	stageModelsSaid saidModels
	// throughputs are what peers' training jobs teach.
	throughputs *commons.Throughputs
	// reshare asks for a refresh, and refreshing is held during one.
	reshare    chan struct{}
	refreshing sync.Mutex
	// paused is guarded by refreshing: see [Service.Pause].
	paused bool
}

// New builds the service. It publishes nothing until [Service.Run].
func New(ctx context.Context, o Options) (*Service, error) {
	s := &Service{
		commons: o.Commons, signer: o.Signer, catalog: o.Catalog, finished: o.Finished, logger: o.Logger,
		stageModels: commons.NewStageModels(o.Commons), throughputs: commons.NewThroughputs(o.Commons), reshare: make(chan struct{}, 1),
		announces: o.Config.Network.AnnounceTopics, announcesOwnOnly: o.Config.AnnouncesOwnOnly(), hold: o.Hold,
		acceleratorsUnset: o.Config.Share.Accelerators == nil, unnamed: o.Config.Unnamed(), ignores: o.Ignores,
		reviews:  reviews{latest: map[string]*latestReview{}},
		holds:    doubtHolds{db: o.Private.DB},
		compared: comparisons{latest: map[string]comparison{}},
		Checker: Checker{
			private: o.Private.DB, labels: o.Labels, lookup: o.Lookup,
			judge: jobs.Judge{Loader: jobs.LoaderOf(o.Private), Catalog: o.Catalog, Labels: o.Labels},
		},
	}
	s.stageModels.Near, s.throughputs.Near = o.Near, o.Near
	policy, err := o.Config.Policy()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", config.ErrConfig, err)
	}
	secret, err := s.private.Secret(ctx)
	if err != nil {
		return nil, err
	}
	if err := s.retracted.load(ctx, s.private); err != nil {
		return nil, err
	}
	s.private.InterpretRetractions(s.retracted.covers)
	s.private.InterpretHolds(s.isHeldForItsCurve)
	ledger, err := share.OpenNoiseLedger(o.NoiseFile)
	if err != nil {
		return nil, err
	}
	if s.recovered, err = openRecovered(o.RecoveredFile); err != nil {
		return nil, err
	}
	if s.retractions, err = openRetractionLog(o.RetractionsFile); err != nil {
		return nil, err
	}
	policy.Overrides = append([]share.Override{{Match: s.retracted.topic, Mode: share.Off, Retraction: true}}, policy.Overrides...)
	training := trainingSource{s, s.retracted.job}
	s.publisher = &share.Publisher{
		Signer: o.Signer, Organisation: o.Config.Organisation, Policy: policy, Cache: o.Private.DB, Ledger: ledger,
		Pseudonyms: share.NewPseudonymizer(secret).Inheriting(o.Private.InheritedPseudonym).Declaring(o.Catalog).Respelling(o.Private.FirstSizes),
		Lookup:     o.Lookup, Stages: stageSource{o.Private.DB}, Training: training, Speeds: training,
		Quota: &share.Quota{
			Records: exchange.DefaultRecordsPerAuthor, Bytes: exchange.DefaultBytesPerAuthor, Topics: exchange.DefaultTopicsPerAuthor,
			Held: func(match func(model.Topic) bool) []commons.Held {
				return o.Commons.HeldBy(o.Signer.Writer().Organisation, match)
			},
			UsersFile: o.QuotaFile,
		},
		Commons: ownRecords{o.Commons}, Held: o.Commons.HeldOwn, LastsUntil: o.Commons.LastsUntil, Recovered: s.recovered,
		Publish: s.keepingRetractions(o.Publish), Now: o.Commons.Now, Logger: o.Logger.With("component", "share"),
	}
	return s, nil
}

// Publisher returns the publisher that signs this node's records.
func (s *Service) Publisher() *share.Publisher { return s.publisher }

// AcceleratorsUndecided reports whether the operator is yet to be asked if records may state accelerators.
// The answer matters only for machine types whose names are hidden.
func (s *Service) AcceleratorsUndecided() bool {
	return s.acceleratorsUnset && s.publisher.HidesMachineTypes()
}
