package config

import (
	"fmt"
	"strings"

	"github.com/karasu-project/karasu/node/share"
)

// InitOptions are what a new home's configuration starts with. The zero value
// leaves every default.
type InitOptions struct {
	// Listen and Bootstrap are multiaddrs; Bootstrap may also name communities.
	Listen, Bootstrap []string
	// Hub sets the role to hub.
	Hub bool
	// Local keeps discovery off: no mDNS and no DHT, only bootstrap peers.
	Local bool
	// Share is the policy: off, summaries, models or both. Empty is the default.
	Share share.Mode
	// AllMethods also publishes the records of Bellamy, Phoebe and DLRover.
	AllMethods bool
	// Personal makes a home that opens no port, and whose daemon commands start. It needs no organisation.
	Personal bool
	// Lasting makes published records last five years.
	Lasting bool
}

// AllMethodsSetting publishes the records of all four methods.
func AllMethodsSetting() Setting { return Setting{"share", share.AllMethodsKey, true} }

// PolicyOfNewHome returns that of a home which [Home.Init] creates without options.
func PolicyOfNewHome() share.Policy {
	p := share.DefaultPolicy()
	p.Accelerators, p.GPUModels, p.ModelSpreads = true, true, true
	return p
}

// configFile writes a configuration in which the defaults stand as comments.
func configFile(organisation string, o InitOptions) string {
	listen, bootstrap := "# Only a hub, or a home that others have joined, opens a port without this setting.\n# listen = "+tomlList(DefaultListen()), "# bootstrap = []"
	if len(o.Listen) > 0 || o.Personal {
		listen = "listen = " + tomlList(o.Listen)
	} else {
		listen += "\nipv6 = true              # without listen: also listen on IPv6, where the machine has it"
	}
	if len(o.Bootstrap) > 0 {
		bootstrap = "bootstrap = " + tomlList(o.Bootstrap)
	}
	discovery := "# mdns = true            # find your network's peers on the local one\n# dht = true             # find peers through other peers"
	if o.Local || o.Personal {
		discovery = "mdns = false             # find your network's peers on the local one\ndht = false              # find peers through other peers"
	}
	policy := `# policy = "both"            # off, summaries, models, both`
	if o.Share != "" {
		policy = fmt.Sprintf("%-26s # off, summaries, models, both", fmt.Sprintf("policy = %q", o.Share))
	}
	text := template
	if o.Hub {
		text = strings.Replace(text, `# role = "leaf"`, `role = "hub"   `, 1)
	}
	if o.Personal {
		text = strings.Replace(text, "\n[network]\n", personalSection+"\n[network]\n", 1)
	}
	var switches []Setting
	if o.AllMethods {
		switches = append(switches, AllMethodsSetting())
	}
	if o.Lasting {
		switches = append(switches, LastingSetting(true))
	}
	for _, s := range switches {
		text = strings.Replace(text, "# "+s.Key+" = false", s.Key+" = true   ", 1)
	}
	return fmt.Sprintf(text, organisation, listen, bootstrap, discovery, policy)
}

func tomlList(items []string) string {
	quoted := make([]string, len(items))
	for i, s := range items {
		quoted[i] = fmt.Sprintf("%q", s)
	}
	return "[" + strings.Join(quoted, ", ") + "]"
}

const personalSection = `
# This is a personal home. It publishes nothing until you run karasu join, invite or records export.
[daemon]
on_demand = true         # commands start the daemon
# idle_exit = "2m"       # it exits after so long without a request, unless it is a circle's hub
`

const template = `# Karasu's configuration. Commented-out settings show defaults or examples.

# Display name that peers see.
organisation = %q

[network]
# role = "leaf"          # "hub": publicly reachable, relays for others, higher connection limits
%s
# announce = []          # addresses that others should dial instead
# Communities and peers to dial, e.g. ["karasu.example.org", "/dns4/hub.example.org/tcp/4747/p2p/12D3KooW..."]
%s
# relays = []            # hubs that relay connections to this node; default: the bootstrap hubs
%s
# follow_hubs = true     # ignore the records that your hubs exclude
# allow = []             # allowlist of peer IDs; empty allows all
# exempt_prefixes = []   # members' networks, e.g. "10.1.0.0/16": exempt from connection limits
# announce_topics = true # advertise this node's topics; a hub advertises all that it stores
# subscribe = ["*/*/*"]  # <infrastructure>/<framework>/<algorithm>
# keep = "all"           # "used" stores only the programs that this home publishes or asks about
# sync_interval = "30s"

# [circle]               # set by karasu invite and karasu join; without it the network is open
# name = "demo"
# admins = ["12D3KooW..."]  # organisations that sign the list of members
# psk_file = "circle.psk"   # pre-shared key; TCP only
# trust = []                # organisations outside the circle whose records you accept from a file

[share]
%s
# minimum_runs = 3           # runs required before a workload is published
# absolute_runtimes = false  # false: publish relative runtimes only
# exact_sizes = false        # false: round published input sizes to a power of two
accelerators = true          # true: state the GPUs of each machine type, and name recent GPU types of clouds
# gpu_models = true          # true: also state the model of those GPUs, such as l40s
# model_spreads = true       # true: under the policy "models", state how much the runtimes of the sizes differ
# all_methods = false        # true: the five keys below default to true, for predict, checkpoint and elastic
# runtime_models = false     # true: publish runtime models, which reveal runtimes in seconds
# bellamy_weights = false    # true: publish Bellamy networks, which reveal runtimes, sizes and arguments
# stage_models = false       # true: publish stage predictors, which reveal durations and sizes
# throughput = false         # true: publish training job summaries, which reveal sizes, scaling and memory
# training_speeds = false    # true: publish the measured speeds of training jobs by size
# epsilon = 0.0              # above 0: Laplace noise of scale ln 2 / epsilon
# lasting = false            # true: records last five years, unless you retract them or set valid_for
# valid_for = "180d"
# batch_interval = "1d"      # revisions are published at midnight UTC; "0s": immediately
#
# [[share.topic]]            # the first matching pattern applies
# pattern = "aws-ec2/spark/*"
# policy = "off"

[naming]
automatic = true             # name jobs that no rule matches; karasu share approve publishes them

# [[watch]]                  # import new logs from a folder automatically
# kind = "spark"
# path = "/var/log/spark"
#
# [[workload]]               # maps applications to jobs; the first matching rule applies
# name = '^nightly-(\w+)'    # also user, queue, main_class, query_signature, tags.KEY
# infrastructure = "aws-emr"
# algorithm = "etl"          # public
# job = "nightly-${1}"       # private
# machine_type = "m5.xlarge"

# [labels]                   # common spellings of one program already count as that program
# aliases = { "slurm/md" = "mpi/gromacs" }  # further labels that count as a program
# separate = ["mpi/gromacs-4"]              # labels that count as no other

[catalog]
# file = "machines.toml"     # overrides and extends the built-in machine types

# [cost.default]             # or one infrastructure, such as [cost.aws-emr]; needs no restart
# usd_per_vcpu_hour = 0.033  # price of executors whose machine type is unknown
# usd_per_gib_hour = 0.00375
# discount_percent = 0       # negotiated, on all nodes
# spot_discount_percent = 0  # on workers; more keys in docs/reference/catalog.md

[api]
# tcp = "127.0.0.1:7747"     # besides the unix socket, with TLS beyond loopback; needs a token: karasu token create
# url = "https://karasu.example.org:7747"  # the address that clients use
# plain_http = false         # true: no TLS, because a proxy provides it
# tls_cert = "cert.pem"      # instead of the daemon's own certificate, together with tls_key
# tls_key = "key.pem"

[web]
# listen = "127.0.0.1:7749"  # a shared page behind a reverse proxy; see docs/guides/web.md
# url = "https://karasu.example.org"

[metrics]
# listen = "127.0.0.1:9464"  # /metrics for Prometheus, /healthz, /readyz; disabled if unset
# job_names = false          # also export savings per tuned job, with its name

[retention]
# max_age = "400d"           # delete older runs daily; try karasu runs prune --dry-run first

[elastic]
# http = "127.0.0.1:7748"    # training job reports; no authentication, so loopback only
# brain = "127.0.0.1:50001"  # endpoint for DLRover masters; no authentication, see docs/guides/dlrover.md
# cores = 400                # total capacity for training jobs; unlimited if unset
# gpus = 32
# memory = "1600GiB"

[log]
# level = "INFO"             # DEBUG, INFO, WARN, ERROR
# format = "text"            # or "json"
`
