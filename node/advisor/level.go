package advisor

import (
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/peers/peerindex"
	"github.com/karasu-project/karasu/node/peers/prediction"
	"github.com/karasu-project/karasu/optimizer/search"
)

const (
	// levelSD is how far levels of two workloads of one framework and algorithm lie
	// apart where nothing but their input sizes is known, in nats.
	levelSD = 0.6
	// levelPerInput is the growth of log runtime with log input size.
	levelPerInput = 0.8
	// levelPerCores is the mean slope of log runtime in log2 of all cores.
	levelPerCores = -0.5
	// targetSD is how far a runtime target lies from a job's mean log runtime: what the
	// evidence method assumes, too.
	targetSD = 1.5
	// contradiction is how many standard deviations apart a target and the level of
	// like workloads are where the target says nothing about the job.
	contradiction = 2
	// levelDoubt is the prior probability that the level of like workloads says nothing
	// about the job although the target is far from it. After an honest level, a job of
	// like size is within levelSD of it and its first run decides; a level that is wrong
	// by ten times and more has lost all weight after one run, whatever the doubt.
	levelDoubt = 0.2
)

// contradicts reports whether a level, known with standard deviation sd (0: not at
// all), should replace the target as the guess of how long the job takes. People set
// targets that their job can meet, so the target is the better guess unless the two
// are far apart; without a target the level is all there is.
func contradicts(p *search.Problem, mean, sd float64) bool {
	if sd == 0 {
		return false
	}
	if p.Target <= 0 {
		return true
	}
	return math.Abs(math.Log(p.Target.Seconds())-mean) > contradiction*math.Hypot(sd, targetSD)
}

// lendsLevel reports whether a support says how long jobs like the target take: one of
// the same framework and algorithm whose level is known, of the organisation itself or of
// a peer who shares absolute runtimes.
func lendsLevel(p *search.Problem, s *search.Support) bool {
	return s.Author != search.PredictionAuthor && s.Summary.Absolute && s.SameProgram(p.Topic)
}

// lenders says whose supports a level is from: the organisation where it is one, and
// whether all are the own history.
func lenders(p *search.Problem) (organisation string, own bool) {
	own = true
	for i := range p.Supports {
		s := &p.Supports[i]
		switch {
		case !lendsLevel(p, s):
			continue
		case organisation == "":
			organisation = s.Organisation
		case organisation != s.Organisation:
			organisation = several
		}
		own = own && s.Author == ""
	}
	return organisation, own
}

// several stands for the organisations of a level that more than one of them lends.
const several = "several"

// level guesses the mean log runtime over the candidates from the supports that lend theirs. Each
// organisation has one vote. sd is 0 where there are none.
func level(p *search.Problem) (mean, sd float64) {
	// This converts a median absolute deviation to a standard deviation.
	const normalSpread = 1.48
	lending := slices.DeleteFunc(slices.Clone(p.Supports), func(s search.Support) bool { return !lendsLevel(p, &s) })
	if len(lending) == 0 {
		return 0, 0
	}
	levels, votes, cores := make([]float64, len(lending)), peerindex.VotesOf(lending), coresOfCandidates(p)
	for i := range lending {
		s := &lending[i].Summary
		levels[i] = s.Level + levelPerCores*(cores-coresOfPoints(s))
		if theirs := s.InputBytes(); p.InputBytes > 0 && theirs > 0 {
			levels[i] += levelPerInput * math.Log(p.InputBytes/theirs)
		}
	}
	mean = peerindex.MedianByVote(levels, votes)
	deviations := make([]float64, len(levels))
	for i, l := range levels {
		deviations[i] = math.Abs(l - mean)
	}
	sd = levelSD
	if levelGap(p) != prediction.NoGap {
		sd = prediction.OtherWorkSD
	}
	return mean, math.Hypot(sd, normalSpread*peerindex.MedianByVote(deviations, votes))
}

// levelGap returns what is missing to compare the job with the supports that lend their level, if there are any.
func levelGap(p *search.Problem) prediction.Gap {
	lending, withInput := 0, 0
	for i := range p.Supports {
		if s := &p.Supports[i]; lendsLevel(p, s) {
			lending++
			if s.Summary.InputBytes() > 0 {
				withInput++
			}
		}
	}
	if lending == 0 {
		return prediction.NoGap
	}
	return prediction.GapTo(model.Workload{Algorithm: p.Topic.Algorithm, InputBytes: p.InputBytes}, lending, withInput)
}

// coresOfCandidates is the mean of log2 of the candidates' cores.
func coresOfCandidates(p *search.Problem) float64 {
	sum := 0.0
	for i := range p.Candidates {
		sum += math.Log2(float64(p.Candidates[i].Configuration.ScaleOut) * p.Candidates[i].Resources.WorkingCores())
	}
	return sum / float64(len(p.Candidates))
}

// coresOfPoints is the mean of log2 of the cores of a summary's observed points.
func coresOfPoints(s *model.Summary) float64 {
	sum, n := 0.0, 0
	for i := range s.Points {
		if q := &s.Points[i]; q.Observed() {
			sum += math.Log2(float64(q.Configuration.ScaleOut) * q.Resources.WorkingCores())
			n++
		}
	}
	return sum / float64(max(n, 1))
}
