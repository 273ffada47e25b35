package node

import (
	"github.com/karasu-project/karasu/node/api"
	"github.com/karasu-project/karasu/node/api/health"
	"github.com/karasu-project/karasu/node/api/metrics"
)

// newMetrics builds the server of metrics where the configuration asks for one, and
// returns who is told of requests; nil is nobody.
func (a *App) newMetrics() (api.Observer, error) {
	if a.config.Metrics.Listen == "" {
		return nil, nil
	}
	monitor := &health.Monitor{
		Version: a.options.Version, Config: a.config, DB: a.private, Commons: a.commons, Signer: a.signer, Network: a.network, Exchange: a.exchange,
		Importer: a.importer, Tuning: a.tuning, Elastic: a.elastic, Sharing: a.sharing, Hold: a.hold, Watchdog: &a.watchdog, Credentials: a.credentials,
	}
	m, err := metrics.New(monitor.Source())
	if err != nil {
		return nil, err
	}
	a.metrics = metrics.NewServer(a.config.Metrics.Listen, m, metrics.Health{Alive: monitor.Alive, Ready: monitor.Ready}, a.logger.With("component", "metrics"))
	a.metrics.Server.Handler = metrics.CheckHost(a.config.Metrics.Listen, a.config.Metrics.Host, a.metrics.Server.Handler)
	return m.Request, nil
}
