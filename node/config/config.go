// Package config locates a home and reads its configuration and identity files.
package config

import (
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/BurntSushi/toml"

	"github.com/karasu-project/karasu/model/tomllimit"
	"github.com/karasu-project/karasu/model/units"
	"github.com/karasu-project/karasu/node/network/exchange"
	"github.com/karasu-project/karasu/node/network/p2p"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/store/commons"
	"github.com/karasu-project/karasu/store/ingest/naming"
)

// ErrConfig is wrapped by every error about the configuration file.
var ErrConfig = errors.New("configuration")

// Config is what config.toml says. [Default] has every default.
type Config struct {
	// Organisation is the display name that peers see. Only a personal home may lack it.
	Organisation string          `toml:"organisation"`
	Daemon       DaemonConfig    `toml:"daemon"`
	Network      NetworkConfig   `toml:"network"`
	Circle       CircleConfig    `toml:"circle"`
	Share        ShareConfig     `toml:"share"`
	Catalog      CatalogConfig   `toml:"catalog"`
	API          APIConfig       `toml:"api"`
	Web          WebConfig       `toml:"web"`
	Metrics      MetricsConfig   `toml:"metrics"`
	Elastic      ElasticConfig   `toml:"elastic"`
	Log          LogConfig       `toml:"log"`
	Retention    RetentionConfig `toml:"retention"`
	Labels       LabelsConfig    `toml:"labels"`
	// Cost overrides how runs are billed, by infrastructure or "default".
	Cost map[string]catalog.CostSettings `toml:"cost"`
	// Naming says what happens to executions that no rule matches.
	Naming NamingConfig `toml:"naming"`
	// Workloads are the rules that name executions; the first that matches counts.
	Workloads []naming.Rule `toml:"workload"`
	// Watches are the folders that executions are taken from.
	Watches []WatchConfig `toml:"watch"`
}

// NetworkConfig says how to reach other organisations.
type NetworkConfig struct {
	// Role is what the node does for others.
	Role p2p.Role `toml:"role"`
	// Listen has multiaddrs; every one has to work. The default applies only as [Config.P2P] says.
	Listen []string `toml:"listen"`
	// PinsDefaultPort is true if config.toml spells out the default of Listen. [Load] sets it.
	PinsDefaultPort bool `toml:"-"`
	// IPv6 adds IPv6 to the default of Listen, where the machine has it. Homes that were made without it
	// may have a firewall for IPv4 only.
	IPv6 bool `toml:"ipv6"`
	// Announce has the multiaddrs that others should dial instead of those listened on.
	Announce []string `toml:"announce"`
	// Bootstrap has multiaddrs with a peer id, such as /dns4/karasu.example.org/tcp/4747/p2p/12D3...,
	// and names of communities, such as karasu.example.org.
	Bootstrap []string `toml:"bootstrap"`
	// FollowHubs applies the exclusions of the hubs in Bootstrap and Relays.
	FollowHubs bool `toml:"follow_hubs"`
	// Relays are hubs, as in Bootstrap, through which others reach this node.
	Relays []string `toml:"relays"`
	MDNS   bool     `toml:"mdns"`
	DHT    bool     `toml:"dht"`
	// Allow has peer ids; if it is not empty, nobody else may connect.
	Allow []string `toml:"allow"`
	// ExemptPrefixes are networks, such as "10.1.0.0/16", from which any number of
	// connections may come.
	ExemptPrefixes []string `toml:"exempt_prefixes"`
	// AnnounceTopics tells others of which topics records are held here.
	AnnounceTopics bool `toml:"announce_topics"`
	// Subscribe has topic patterns such as "aws-ec2/spark/*".
	Subscribe []string `toml:"subscribe"`
	// Keep is empty, and counts as [KeepAll], unless config.toml or karasu join has set it.
	Keep Keep `toml:"keep"`
	// KeepIsDefault is true if karasu join has chosen Keep, and config.toml does not set it. [Load] sets it.
	KeepIsDefault bool `toml:"-"`
	// SyncInterval is the mean time between two reconciliations.
	SyncInterval Duration `toml:"sync_interval"`
	// MaxCommons limits the total size of the stored records. Zero means [exchange.DefaultTotalBytes].
	MaxCommons Size `toml:"max_commons"`
	// MaxOrganisations limits the authors of the stored records. Zero means [exchange.DefaultAuthors].
	MaxOrganisations int `toml:"max_organisations"`
	// TLSCert and TLSKey are the PEM files for listening on /tls/ws addresses.
	TLSCert string `toml:"tls_cert"`
	TLSKey  string `toml:"tls_key"`
}

// ShareConfig is the file's form of [share.Policy].
type ShareConfig struct {
	Policy      share.Mode `toml:"policy"`
	MinimumRuns int        `toml:"minimum_runs"`
	Absolute    bool       `toml:"absolute_runtimes"`
	ExactSizes  bool       `toml:"exact_sizes"`
	// Accelerators states in records whether each machine type has accelerators, and how many. It is
	// nil, and counts as false, until the home's operator has decided.
	Accelerators *bool `toml:"accelerators"`
	// GPUModels states the model of the GPUs beside their number. It is true in a new home. In an older one it is
	// nil, and counts as false, until the operator has decided.
	GPUModels *bool `toml:"gpu_models"`
	// ModelSpreads lets a support model that is published without its summary state its spread. It is true in a
	// new home. In an older one it is nil, and counts as false, until the operator has decided.
	ModelSpreads *bool `toml:"model_spreads"`
	// AllMethods turns on the five kinds of record below, except those in Declined.
	AllMethods bool `toml:"all_methods"`
	// Declined lists the keys of those kinds that config.toml sets to false. [Load] fills it.
	Declined []string `toml:"-"`
	// RuntimeModels shares general models, which tell runtimes in seconds.
	RuntimeModels bool `toml:"runtime_models"`
	// BellamyWeights publishes pre-trained Bellamy networks, which reveal runtimes in seconds.
	BellamyWeights bool `toml:"bellamy_weights"`
	// StageModels shares general predictors of stages, which tell seconds and bytes.
	StageModels bool `toml:"stage_models"`
	// Throughput shares what training jobs teach: their sizes, scaling and memory.
	Throughput bool `toml:"throughput"`
	// TrainingSpeeds publishes the measured speeds of training jobs by size.
	TrainingSpeeds bool     `toml:"training_speeds"`
	Epsilon        float64  `toml:"epsilon"`
	ValidFor       Duration `toml:"valid_for"`
	// StatesValidFor is true if config.toml sets ValidFor, which then overrules Lasting. [Load] sets it.
	StatesValidFor bool `toml:"-"`
	// Lasting makes records last five years. It is nil, and counts as false, until that has been decided.
	Lasting *bool `toml:"lasting"`
	// BatchInterval is the time between batches of revisions; 0 publishes each immediately.
	BatchInterval Duration `toml:"batch_interval"`
	// Topics override the policy by topic pattern; the first that matches counts.
	Topics []TopicShareConfig `toml:"topic"`
}

// PublishesNothing reports that the policy is off for every topic, as a reader's is.
func (c ShareConfig) PublishesNothing() bool {
	publishes := func(t TopicShareConfig) bool { return t.Policy != share.Off }
	return c.Policy == share.Off && !slices.ContainsFunc(c.Topics, publishes)
}

// TopicShareConfig is the policy of the topics that match a pattern.
type TopicShareConfig struct {
	Pattern string     `toml:"pattern"`
	Policy  share.Mode `toml:"policy"`
}

// CatalogConfig adds to the built-in machine types.
type CatalogConfig struct {
	// File overrides and extends the built-in catalog; empty is none.
	File string `toml:"file"`
}

// MetricsConfig says where metrics and health are served.
type MetricsConfig struct {
	// Listen is a host:port; empty is nowhere. Everybody who can connect may ask.
	Listen string `toml:"listen"`
	// Host is the name that scrapers use; /metrics then rejects other names.
	Host string `toml:"host"`
	// JobNames adds the savings of each tuned job, labelled with its private name.
	JobNames bool `toml:"job_names"`
}

// MinRetention is the history of each job that retention keeps for backtests.
const MinRetention = 100 * 24 * time.Hour

// RetentionConfig limits the age of stored runs and logs.
type RetentionConfig struct {
	// MaxAge is at least [MinRetention]; 0 keeps everything.
	MaxAge Duration `toml:"max_age"`
}

// LogConfig is about the log on standard error.
type LogConfig struct {
	Level slog.Level `toml:"level"`
	// Format is text or json.
	Format LogFormat `toml:"format"`
}

// LogFormat is the form of a log's lines.
type LogFormat string

// The forms.
const (
	LogText LogFormat = "text"
	LogJSON LogFormat = "json"
)

// UnmarshalText implements [encoding.TextUnmarshaler].
func (f *LogFormat) UnmarshalText(text []byte) error {
	if *f = LogFormat(text); *f != LogText && *f != LogJSON {
		return fmt.Errorf("must be text or json: %q", text)
	}
	return nil
}

// Duration is a time.Duration that reads "30s" and "180d".
type Duration time.Duration

// UnmarshalText accepts the forms of [units.ParseSeconds], except a number without a unit.
func (d *Duration) UnmarshalText(text []byte) error {
	_, err := units.ParseSeconds(string(text))
	if bare, _ := units.ParseNumber(string(text)); err != nil || bare != 0 {
		return fmt.Errorf("must be a duration such as \"30s\", \"12h\" or \"180d\": %q", text)
	}
	v, err := units.ParseDuration(string(text))
	*d = Duration(v)
	return err
}

// DefaultListen is where a daemon listens that others need to reach: a fixed port, so
// that they can be told where to find it.
func DefaultListen() []string {
	return []string{"/ip4/0.0.0.0/tcp/4747", "/ip4/0.0.0.0/udp/4747/quic-v1"}
}

// Default returns the configuration of a home whose file sets nothing else.
func Default(organisation string) Config {
	policy := share.DefaultPolicy()
	return Config{
		Organisation: organisation,
		Daemon:       DaemonConfig{IdleExit: Duration(DefaultIdleExit)},
		Network: NetworkConfig{
			Role: p2p.Leaf, Listen: DefaultListen(), FollowHubs: true, MDNS: true, DHT: true, AnnounceTopics: true,
			Subscribe: []string{"*/*/*"}, SyncInterval: Duration(exchange.DefaultSyncInterval),
		},
		Share: ShareConfig{Policy: policy.Mode, MinimumRuns: policy.MinimumRuns, ValidFor: Duration(policy.ValidFor), BatchInterval: Duration(policy.BatchInterval)},
		Log:   LogConfig{Format: LogText},
	}
}

// Load reads a home's config.toml. Unknown keys are errors.
func Load(h Home) (Config, error) {
	path := h.ConfigFile()
	raw, err := tomllimit.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return Config{}, fmt.Errorf("%w: no %s; create a home with: karasu init --org NAME", ErrNoHome, path)
	}
	if err != nil {
		return Config{}, fmt.Errorf("%w: %w", ErrConfig, err)
	}
	c := Default("")
	meta, err := toml.Decode(string(raw), &c)
	if err != nil {
		return Config{}, fmt.Errorf("%w: %s%s", ErrConfig, path, tomlProblem(meta, err))
	}
	if unknown := meta.Undecoded(); len(unknown) > 0 {
		return Config{}, fmt.Errorf("%w: %s%s: unknown key %q", ErrConfig, path, unknownLine(raw, unknown[0]), unknown[0].String())
	}
	c.Network.PinsDefaultPort = meta.IsDefined("network", "listen") && slices.Equal(c.Network.Listen, DefaultListen())
	c.Share.StatesValidFor = slices.ContainsFunc(meta.Keys(), func(k toml.Key) bool { return strings.EqualFold(k.String(), "share.valid_for") })
	if c.Share.Declined, err = declinedKeys(raw); err != nil {
		return Config{}, fmt.Errorf("%w: %s%s", ErrConfig, path, tomlProblem(meta, err))
	}
	if err := h.applyDecisions(&c); err != nil {
		return Config{}, fmt.Errorf("%w: %w", ErrConfig, err)
	}
	if err := c.Validate(); err != nil {
		var entry *entryError
		if errors.As(err, &entry) {
			return Config{}, fmt.Errorf("%w: %s:%d: %w", ErrConfig, path, entryLine(raw, entry.table, entry.index, entry.field), entry)
		}
		return Config{}, fmt.Errorf("%w: %s: %w", ErrConfig, path, err)
	}
	return c, nil
}

// declinedKeys returns those of [share.MethodKeys] that a configuration sets to false. As in the
// decoder of [Config], the case of a key does not matter.
func declinedKeys(raw []byte) (declined []string, err error) {
	var file struct {
		Share map[string]any `toml:"share"`
	}
	err = toml.Unmarshal(raw, &file)
	for _, key := range share.MethodKeys() {
		for spelling, value := range file.Share {
			if on, isSwitch := value.(bool); isSwitch && !on && strings.EqualFold(spelling, key) {
				declined = append(declined, key)
			}
		}
	}
	return declined, err
}

// Validate checks what does not need the network.
func (c Config) Validate() error {
	if err := c.validateOwner(); err != nil {
		return err
	}
	if err := c.P2P().Validate(); err != nil {
		return err
	}
	if _, err := exchange.ParsePatterns(c.Network.Subscribe); err != nil {
		return fmt.Errorf("network.subscribe: %w", err)
	}
	if err := c.Network.validateKeep(); err != nil {
		return err
	}
	if d := time.Duration(c.Network.SyncInterval); d < time.Second || d > 24*time.Hour {
		return fmt.Errorf("network.sync_interval is %s, must be between 1s and 24h", d)
	}
	if size := c.Network.MaxCommons; !(size >= 0 && size <= 1<<40) {
		return errors.New("network.max_commons must be at most 1TiB; omit it for the default of 2GiB")
	}
	if n := c.Network.MaxOrganisations; n < 0 || n > 1<<24 {
		return fmt.Errorf("network.max_organisations is %d, must be between 1 and 2^24; omit it for the default of %d", n, exchange.DefaultAuthors)
	}
	if d := time.Duration(c.Retention.MaxAge); d != 0 && d < MinRetention {
		return errors.New("retention.max_age must be at least 100d, which backtests need; omit it to keep all runs")
	}
	if err := c.validateTLS(); err != nil {
		return err
	}
	if err := c.Web.validate(); err != nil {
		return err
	}
	if err := c.Circle.validate(); err != nil {
		return err
	}
	if err := c.API.validate(); err != nil {
		return err
	}
	if err := validateListen("metrics.listen", c.Metrics.Listen, "127.0.0.1:9464"); err != nil {
		return err
	}
	if err := catalog.ValidateCosts(c.Cost); err != nil {
		return err
	}
	if err := c.Elastic.validate(); err != nil {
		return err
	}
	if _, err := c.Labels.Rule(); err != nil {
		return err
	}
	if _, err := c.rules(); err != nil {
		return err
	}
	for i, w := range c.Watches {
		if err := w.validate(i); err != nil {
			return err
		}
	}
	_, err := c.Policy()
	return err
}

// validateListen checks a host:port; empty is none.
func validateListen(key, listen, example string) error {
	if listen == "" {
		return nil
	}
	_, port, err := net.SplitHostPort(listen)
	if err == nil {
		_, err = strconv.ParseUint(port, 10, 16)
	}
	if err != nil {
		return fmt.Errorf("%s must be a host and a port up to 65535, such as %s: %q", key, example, listen)
	}
	return nil
}

// Policy returns the validated sharing policy.
func (c Config) Policy() (share.Policy, error) {
	p := share.Policy{
		Mode: c.Share.Policy, MinimumRuns: c.Share.MinimumRuns, Absolute: c.Share.Absolute, ExactSizes: c.Share.ExactSizes,
		Runtimes: c.Share.RuntimeModels, Stages: c.Share.StageModels, Throughput: c.Share.Throughput,
		Accelerators: c.Share.Accelerators != nil && *c.Share.Accelerators,
		GPUModels:    c.Share.GPUModels != nil && *c.Share.GPUModels,
		ModelSpreads: c.Share.ModelSpreads != nil && *c.Share.ModelSpreads,
		Bellamy:      c.Share.BellamyWeights, TrainingSpeeds: c.Share.TrainingSpeeds,
		Epsilon: c.Share.Epsilon, ValidFor: time.Duration(c.Share.ValidFor), BatchInterval: time.Duration(c.Share.BatchInterval),
		Declined: c.Share.Declined,
		Lasting:  c.Share.Lasting != nil && *c.Share.Lasting && !c.Share.StatesValidFor,
	}
	if c.Share.AllMethods {
		p = p.WithAllMethods()
	}
	for _, t := range c.Share.Topics {
		pattern, err := exchange.ParsePattern(t.Pattern)
		if err != nil {
			return p, fmt.Errorf("share.topic: %w", err)
		}
		p.Overrides = append(p.Overrides, share.Override{
			Match: pattern.Match, Mode: t.Policy,
		})
	}
	return p, p.Validate()
}

// validateOrganisation takes what records take, and wants a name.
func validateOrganisation(s string) error {
	if strings.TrimSpace(s) == "" {
		return errors.New("organisation is missing; set it with --org NAME, or organisation = \"NAME\" in config.toml")
	}
	return commons.ValidateOrganisation(s)
}
