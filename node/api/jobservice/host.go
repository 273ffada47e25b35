package jobservice

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/api"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// withAssumedLabels completes labels that name only the program of a job whose trials ran as threads of one machine.
// That machine is the one which the search has recorded, since the request may come from another.
func withAssumedLabels(j stored, from, wanted *karasuv1.JobLabels) *karasuv1.JobLabels {
	host, isKnown := jobs.HostOf(j.search)
	namesOnlyProgram := wanted.GetAlgorithm() != "" && wanted.GetInfrastructure() == "" && wanted.GetMachineType() == ""
	countsRanks := from.GetInfrastructure() == model.Unlabelled && from.GetMachineType() == "rank"
	isOnHost := from.GetInfrastructure() == catalog.Hosts
	if !namesOnlyProgram || !isOnHost && !(countsRanks && isKnown && fits(j.Runs, host)) {
		return wanted
	}
	out := proto.CloneOf(wanted)
	if !isOnHost {
		out.Infrastructure, out.MachineType = catalog.Hosts, host.Core()
	}
	if hasOwnFramework := from.GetFramework() != model.Unlabelled && from.GetFramework() != catalog.HostFramework(from.GetAlgorithm()); !hasOwnFramework {
		out.Framework = cmp.Or(out.GetFramework(), catalog.HostFramework(wire.ToLabels("", wanted).Normalize().Algorithm))
	}
	return out
}

// fits reports whether no run had more threads than a machine has cores. Its record would otherwise show cores that did not exist.
func fits(runs []model.Run, host catalog.Host) bool {
	return !slices.ContainsFunc(runs, func(r model.Run) bool { return r.Configuration.ScaleOut > host.Cores })
}

// checkFitsHost refuses a move to a machine that is too small for the job's runs.
func checkFitsHost(j stored, m *karasuv1.StoredMove) error {
	host, isHost := catalog.ParseHost(catalog.NodeOf(m.GetTo().GetMachineType()))
	if isHost && m.GetTo().GetInfrastructure() == catalog.Hosts && !fits(j.Runs, host) {
		return api.Invalid("job %q has run on more than the %d cores of %s", j.name, host.Cores, host.MachineType())
	}
	return nil
}

// needsReview reports whether a move would publish runs that their owner has not seen under their new labels. The
// consent to an assumed topic covers a job whose runs are all known to be from the machine that it names.
func needsReview(j stored, m *karasuv1.StoredMove) bool {
	from, to := wire.ToLabels("", m.GetFrom()).Topic(), m.GetTo()
	if from.Infrastructure == catalog.Hosts {
		return to.GetInfrastructure() != ""
	}
	host, isKnown := jobs.HostOf(j.search)
	hasOnlyTrials := !slices.ContainsFunc(j.Runs, func(r model.Run) bool { return !r.Trial })
	movesToOwnHost := isKnown && to.GetInfrastructure() == catalog.Hosts && to.GetMachineType() == host.Core() && hasOnlyTrials
	return !from.IsLabelled() && !movesToOwnHost
}
