package metrics

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Service is the state that an operator may have to act on.
type Service struct {
	SharingHeld bool
	Watched     []*karasuv1.WatchedFolder
	// Expiries are by kind and name of the credential.
	Expiries map[[2]string]time.Time
}

type serviceReader struct{ source Source }

// Describe implements [prometheus.Collector]. The series depend on the credentials, so it lists none.
func (serviceReader) Describe(chan<- *prometheus.Desc) {}

// Collect implements [prometheus.Collector].
func (r serviceReader) Collect(out chan<- prometheus.Metric) {
	if r.source.Service == nil {
		return
	}
	gauge := func(name, help string, value float64, labels prometheus.Labels) {
		out <- prometheus.MustNewConstMetric(prometheus.NewDesc("karasu_"+name, help, nil, labels), prometheus.GaugeValue, value)
	}
	s, one := r.source.Service(), map[bool]float64{true: 1}
	var failing, unreadable float64
	for _, w := range s.Watched {
		failing += one[w.GetProblem() != ""]
		unreadable += float64(w.GetUnreadable())
	}
	gauge("sharing_held", "1 while sharing is paused after a restore or a lost history.", one[s.SharingHeld], nil)
	gauge("watches_failing", "Watched folders and buckets that cannot be listed.", failing, nil)
	gauge("watch_unreadable_files", "Watched files that cannot be read or stored.", unreadable, nil)
	for id, at := range s.Expiries {
		gauge("credential_expiry_timestamp_seconds", "Unix time at which a token, certificate or delegation expires.",
			float64(at.Unix()), prometheus.Labels{"kind": id[0], "name": id[1]})
	}
}
