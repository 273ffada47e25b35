package model

// minLoggedTasks is the share of its tasks that a log must have for its totals to be used.
const minLoggedTasks = 0.9

// LostEvents reports whether the log of a successful Spark application lacks the start or end of a job, the
// end of a stage, or many of all tasks or of those that read input. Spark drops events while its queue
// for them is full. Without the graph, only missing jobs are found.
func (e *Execution) LostEvents() bool {
	if e.Framework != "spark" || e.Outcome != OK {
		return false
	}
	if e.Quality.MissingJobs > 0 || e.Graph == nil {
		return e.Quality.MissingJobs > 0
	}
	var all, reading loggedTasks
	for i := range e.Graph.Stages {
		s := &e.Graph.Stages[i]
		if s.Outcome == 0 {
			return true
		}
		if s.Outcome != OK || s.Attempt > 0 {
			continue
		}
		all.add(s)
		if s.InputBytes > 0 {
			reading.add(s)
		}
	}
	return all.tooFew() || reading.tooFew()
}

type loggedTasks struct{ run, logged float64 }

func (t *loggedTasks) add(s *Stage) {
	t.run += float64(s.Tasks)
	t.logged += float64(s.Finished)
}

func (t *loggedTasks) tooFew() bool { return t.logged < minLoggedTasks*t.run }
