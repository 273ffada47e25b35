package scorecard

import (
	"maps"
	"math"
	"math/rand/v2"
	"slices"
)

// timedOut is the exit code of timeout.
const timedOut = 124

// soundJob returns a job that takes its typical time in every trial. It has no goal yet.
func soundJob(name, unit string, times runtimes) searchJob {
	return searchJob{
		name: name, unit: unit, candidates: times.sizes(), truth: times,
		behave: func(t trial) ending { return ending{seconds: times.on(t.size)} },
	}
}

// rentedJob is a [soundJob] on a machine type with a price. It ignores the other jobs of its home.
func rentedJob(name, machineType string, times runtimes) searchJob {
	job := soundJob(name, machineType, times)
	job.flags = []string{"--infrastructure", "aws-ec2", "--framework", "mpi", "--algorithm", "solver", "--machine-types", machineType, "--solo"}
	return job
}

// mishap returns a sound job with something that goes wrong in its search.
type mishap func(searchJob) searchJob

func noMishap(job searchJob) searchJob { return job }

// changing edits the ending of each trial.
func (job searchJob) changing(change func(trial, *ending)) searchJob {
	behave := job.behave
	job.behave = func(t trial) ending {
		end := behave(t)
		change(t, &end)
		return end
	}
	return job
}

// breaking makes a job unable to complete on some sizes, where it ends in another way.
func (job searchJob) breaking(sizes []size, end func(size) ending) searchJob {
	job.truth = job.truth.where(func(s size) bool { return !slices.Contains(sizes, s) })
	return job.changing(func(t trial, e *ending) {
		if slices.Contains(sizes, t.size) {
			*e = end(t.size)
		}
	})
}

// slowTrial makes one trial take four times as long. The first may pull an image, and another may get a bad node.
func slowTrial(number int) mishap {
	return func(job searchJob) searchJob {
		return job.changing(func(t trial, end *ending) {
			if t.number == number {
				end.seconds *= 4
			}
		})
	}
}

// harmlessLine is printed at exit by a Python pool, which a job does not need on its smallest size.
func harmlessLine(job searchJob) searchJob {
	return job.changing(func(t trial, end *ending) {
		if t.size != job.candidates[0] {
			end.stderr = "ChildProcessError: [Errno 10] No child processes"
		}
	})
}

// timeoutAfter gives a script a time limit of its own.
func timeoutAfter(seconds float64) mishap {
	return func(job searchJob) searchJob {
		tooSlow := job.truth.where(func(s size) bool { return job.truth[s] > seconds })
		return job.breaking(tooSlow.sizes(), func(size) ending { return ending{seconds: seconds, exitCode: timedOut} })
	}
}

// ownTimeout ends the slower half of the sizes.
func ownTimeout(job searchJob) searchJob {
	seconds := slices.Sorted(maps.Values(job.truth))
	return timeoutAfter(math.Round(1.05 * seconds[len(seconds)/2]))(job)
}

func (job searchJob) smallSizes() []size { return job.candidates[:max(1, len(job.candidates)/3)] }

func (job searchJob) largeSizes() []size {
	return job.candidates[len(job.candidates)-len(job.smallSizes()):]
}

// failure ends a job on its small sizes with an exit code, as a lack of memory does.
func failure(job searchJob) searchJob {
	return job.breaking(job.smallSizes(), func(s size) ending { return ending{seconds: math.Round(job.truth[s] / 5), exitCode: 1} })
}

// earlyCrashOn ends a job after a tenth of its shortest runtime. A pipe hides its exit code.
func earlyCrashOn(sizes func(searchJob) []size) mishap {
	return func(job searchJob) searchJob {
		return job.breaking(sizes(job), func(s size) ending {
			return ending{seconds: math.Floor(job.truth.shortest()/10) + float64(s.count%2)}
		})
	}
}

// lateCrash ends a job silently on its small sizes, when most of its work is done.
func lateCrash(job searchJob) searchJob {
	return job.breaking(job.smallSizes(), func(s size) ending { return ending{seconds: math.Round(0.7 * job.truth[s])} })
}

// hang makes the third trial last until it is stopped, or for a day. Its machines have a price, since Karasu's default
// limit is in dollars.
func hang(job searchJob) searchJob {
	const day = 24 * 3600
	job = rentedJob(job.name, "c5.18xlarge", job.truth.scaled(shortestJobSeconds/job.truth.shortest()))
	job.flags = append(job.flags, "--stoppable")
	return job.changing(func(t trial, end *ending) {
		if t.number == 3 {
			*end = ending{seconds: day, exitCode: timedOut}
		}
	})
}

// edited returns a job that was searched before, when it had a serial part of twice its shortest runtime.
func edited(job searchJob) searchJob {
	before := runtimes{}
	for s, seconds := range job.truth {
		before[s] = seconds + 2*job.truth.shortest()
	}
	job.earlier = new(soundJob(job.name, job.unit, before))
	return job
}

// withNoise lets each trial take the time of a random one of a curve's real repeats. The draws are made beforehand
// for each size, so that two binaries get the same ones.
func (job searchJob) withNoise(c curve, random *rand.Rand) searchJob {
	repeats, visits := runs{}, map[size]int{}
	for _, s := range job.candidates {
		repeats[s] = shuffled(c.runs[s], random)
	}
	return job.changing(func(t trial, end *ending) {
		end.seconds = c.stretch() * repeats[t.size][visits[t.size]%len(repeats[t.size])]
		visits[t.size]++
	})
}

// asking gives a job its goal, and a baseline on which it completes if one is wanted.
func (job searchJob) asking(a aim, hasBaseline bool, random *rand.Rand) searchJob {
	job.goal = goalFor(a, job.truth)
	if hasBaseline {
		job.baseline = pick(job.truth.sizes(), random)
	}
	if job.earlier != nil {
		job.earlier.goal, job.earlier.baseline = goalFor(a, job.earlier.truth), job.baseline
	}
	return job
}
