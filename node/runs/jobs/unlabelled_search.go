package jobs

import (
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// A job's search and its tuning have stored labels and sizes too. They follow once no run has those any more.

// Successor returns the machine type to which a job's runs have moved from a stand-in. It is "" if they have
// not, or if the name is no stand-in.
func Successor(name string, runs []model.Run) string {
	hasName := func(r model.Run) bool { return r.Configuration.MachineType == name }
	if !catalog.IsUnit(name) || slices.ContainsFunc(runs, hasName) {
		return ""
	}
	for _, r := range slices.Backward(runs) {
		if successor := InUnit(name, r.Configuration.MachineType); successor != "" && r.Workload.Infrastructure != model.Unlabelled {
			return successor
		}
	}
	return ""
}

// LacksLabels reports whether a search was started without some label.
func LacksLabels(s *karasuv1.Search) bool {
	return !topicOf(s.GetSettings().GetWorkload()).IsLabelled()
}

// StandInOf returns the stand-in in which a search counts its sizes, or "".
func StandInOf(s *karasuv1.Search) string {
	for _, name := range machineTypesIn(s.GetSettings()) {
		if catalog.IsStandIn(s.GetSettings().GetWorkload().GetInfrastructure(), *name) {
			return *name
		}
	}
	return ""
}

// HostOf returns the machine on which the trials of a search, which may be nil, have run as threads. It is unknown while
// a restart measures the job again, because the earlier trials still count.
func HostOf(s *karasuv1.Search) (_ catalog.Host, isKnown bool) {
	host, isKnown := catalog.ParseHost(s.GetSettings().GetHost())
	return host, isKnown && s.GetCheck().GetRemeasurement() == nil
}

// FollowRuns gives a search the labels and the machine type that its job's runs have taken.
func FollowRuns(s *karasuv1.Search, runs []model.Run) (isChanged bool) {
	searched := topicOf(s.GetSettings().GetWorkload())
	if slices.ContainsFunc(runs, func(r model.Run) bool { return r.Workload.Topic() == searched }) {
		return false
	}
	for _, r := range slices.Backward(runs) {
		topic, isCompleted := completed(searched, r.Workload.Topic())
		if !isCompleted {
			continue
		}
		leavesStandIns := searched.Infrastructure == model.Unlabelled && topic.Infrastructure != model.Unlabelled
		isStranded := func(name *string) bool {
			return catalog.IsUnit(*name) && Successor(*name, runs) == ""
		}
		if leavesStandIns && slices.ContainsFunc(machineTypesIn(s.GetSettings()), isStranded) {
			return false
		}
		for _, settings := range []*karasuv1.SearchSettings{s.GetSettings(), s.GetStated(), s.GetSoloSettings()} {
			relabel(settings.GetWorkload(), topic)
			if leavesStandIns {
				replaceStandIns(settings, runs)
			}
		}
		return true
	}
	return false
}

func topicOf(w *karasuv1.Workload) model.Topic {
	return model.Topic{Infrastructure: w.GetInfrastructure(), Framework: w.GetFramework(), Algorithm: w.GetAlgorithm()}
}

// relabel ignores nil.
func relabel(w *karasuv1.Workload, topic model.Topic) {
	if w != nil {
		w.Infrastructure, w.Framework, w.Algorithm = topic.Infrastructure, topic.Framework, topic.Algorithm
	}
}

func replaceStandIns(s *karasuv1.SearchSettings, runs []model.Run) {
	for _, name := range machineTypesIn(s) {
		if successor := Successor(*name, runs); successor != "" {
			*name = successor
		}
	}
}

// machineTypesIn returns the places in which settings name a machine type.
func machineTypesIn(s *karasuv1.SearchSettings) (names []*string) {
	for i := range s.GetMachineTypes() {
		names = append(names, &s.MachineTypes[i])
	}
	for _, c := range s.GetConfigurations() {
		names = append(names, &c.MachineType)
	}
	return names
}
