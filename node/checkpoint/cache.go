package checkpoint

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	optimizer "github.com/karasu-project/karasu/optimizer/checkpoint"
)

// cachedFrame is a DataFrame that the job's own code caches, and that later stages read.
type cachedFrame struct {
	// bytes is its size in the cache, and shuffleBytes what the stage that filled it also shuffled.
	bytes, shuffleBytes float64
	// sharesStage reports that this stage went on to shuffle or write the rows.
	sharesStage bool
}

// cacheSolver finds the cuts for a job. A stage has one output for the solver, so cached frames are
// considered in a second graph.
type cacheSolver struct {
	// cached and atCaches are nil if no frame is offered.
	job, cached          *jobGraph
	atShuffles, atCaches *solver
}

func (g *goal) cacheSolverFor(job *jobGraph) (_ *cacheSolver, err error) {
	v := &cacheSolver{job: job, atShuffles: g.solverFor(job.graph)}
	frames := job.cachedFrames()
	language, _ := g.language(job.execution)
	if len(frames) == 0 || g.message.GetObjective() != Restart || language == sql {
		return v, nil
	}
	if v.cached, err = g.withCaches(job, frames); err != nil {
		return nil, err
	}
	v.atCaches = g.solverFor(v.cached.graph)
	return v, nil
}

// solve returns the cuts, and the graph that they are in. A cut at a cached frame is preferred, because
// a call of cache() is easier to find than a shuffle, unless it saves clearly less.
func (v *cacheSolver) solve(a attempt) (*jobGraph, *solution, error) {
	g, job, cached := v.atShuffles.goal, v.job, v.cached
	atShuffles, err := v.atShuffles.solve(a)
	if err != nil || cached == nil {
		return job, atShuffles, err
	}
	atCaches, err := v.atCaches.solve(a)
	if err != nil {
		return nil, nil, err
	}
	toBeat, err := g.savedSeconds(job, atShuffles)
	if err != nil {
		return nil, nil, err
	}
	saved, err := g.savedSeconds(cached, atCaches)
	if saved < (1-minShare)*toBeat || len(cached.persistedFrames(atCaches.cuts)) == 0 {
		return job, atShuffles, err
	}
	return cached, atCaches, err
}

// savedSeconds is what cuts save per failure, less the time to write them once.
func (g *goal) savedSeconds(job *jobGraph, s *solution) (float64, error) {
	w, err := newEvaluator(g, job.graph).worth(s.cuts)
	return w.GetLostWithoutSeconds() - w.GetLostSeconds() - w.GetWriteSeconds(), err
}

// cachedFrames returns the frames of known size, by the stage that filled them. Spark reports a read of
// the cache as input with the size of all columns, so a stage that reads one whole frame reveals its size.
func (j *jobGraph) cachedFrames() map[int]cachedFrame {
	frames := map[int]cachedFrame{}
	for _, id := range j.ids {
		reader := j.stages[id]
		fillers := j.fillersOf(reader)
		if len(fillers) != 1 || !slices.ContainsFunc(reader.Operators, scansCache) {
			continue
		}
		s := j.stages[fillers[0]]
		readsWholeFrame := reader.Outcome == model.OK && reader.Tasks == s.Tasks && reader.InputBytes > 0
		isUsers := s.Cache == model.DataCache && !startedByLibrary(j.execution, s)
		if readsWholeFrame && isUsers && kindOf(j.execution.Framework, s) == kindSQL {
			frames[s.ID] = cachedFrame{
				bytes:        max(frames[s.ID].bytes, reader.InputBytes*cmp.Or(j.inputGrowth, 1)),
				shuffleBytes: j.separate[s.ID].Bytes,
				sharesStage:  s.OutputBytes > 0 || s.ShuffleWriteBytes > 0 && !isScalar(j.execution, s),
			}
		}
	}
	return frames
}

func scansCache(operator string) bool {
	return strings.Contains(operator, "InMemoryTableScan") || strings.Contains(operator, "In-memory")
}

// fillersOf returns the stages whose caches were complete when a stage read them.
func (j *jobGraph) fillersOf(reader model.Stage) []int {
	return slices.DeleteFunc(slices.Clone(reader.CacheFillers), func(id int) bool {
		s := j.stages[id]
		return id >= reader.ID || s.Outcome != model.OK || s.EndSeconds > reader.StartSeconds
	})
}

// withCaches returns a job's graph in which each frame is the output of the stage that filled it.
func (g *goal) withCaches(job *jobGraph, frames map[int]cachedFrame) (*jobGraph, error) {
	stages := make([]model.Stage, len(job.ids))
	for i, id := range job.ids {
		stages[i] = job.throughCaches(job.stages[id], frames)
	}
	marks, _, err := g.marks(job.execution, stages)
	if err != nil {
		return nil, err
	}
	countedBy := job.countedFrames(frames)
	planned := make([]optimizer.Stage, len(stages))
	for i, s := range stages {
		p := job.separate[s.ID]
		p.Parents, p.Pinned, p.Stored, p.Feeds = s.Parents, marks.Pinned(s.ID), marks.Stored[s.ID], marks.Feeds[s.ID]
		if frame, fills := frames[s.ID]; fills {
			p.Bytes, p.WriteRatio = frame.bytes, optimizer.ParquetRatio
		}
		// A count needs no broadcast of its own, so those of its query went into the frame.
		if filler, counts := countedBy[s.Query]; counts && len(p.Feeds) > 0 && s.EndSeconds <= filler.StartSeconds {
			p.Feeds = []int{filler.ID}
		}
		planned[i] = p
	}
	out, err := newJobGraph(planned, stages, job.execution)
	if err != nil {
		return nil, fmt.Errorf("cached frames of %s: %w", job.execution.Origin, err)
	}
	out.frames, out.forecast, out.assumptions, out.price = frames, job.forecast, job.assumptions, job.price
	return out, nil
}

// throughCaches returns a stage with the frames that it reads as parents, and one that it fills as output.
// Spark lists the shuffles behind a cache as parents of its readers, although they do not read them.
func (j *jobGraph) throughCaches(s model.Stage, frames map[int]cachedFrame) model.Stage {
	var fillers, behind []int
	for _, id := range j.fillersOf(s) {
		if _, known := frames[id]; known {
			fillers, behind = append(fillers, id), append(behind, j.stages[id].Parents...)
		}
	}
	shuffles := slices.DeleteFunc(slices.Clone(s.Parents), func(id int) bool { return slices.Contains(behind, id) })
	s.Parents = appendNew(shuffles, fillers...)
	if _, fills := frames[s.ID]; fills {
		s.ShuffleKeys, s.ShuffleColumns, s.Combined, s.ShuffleWriteRecords = "", nil, false, 0
	}
	return s
}

// countedFrames returns the stages that filled a frame for a query that only counts or sums it, by query.
func (j *jobGraph) countedFrames(frames map[int]cachedFrame) map[int]model.Stage {
	byQuery := map[int]model.Stage{}
	for _, id := range j.ids {
		s := j.stages[id]
		for _, filler := range append(j.fillersOf(s), id) {
			if _, known := frames[filler]; known && isScalar(j.execution, s) && j.stages[filler].Query == s.Query {
				byQuery[s.Query] = j.stages[filler]
			}
		}
	}
	return byQuery
}

func (j *jobGraph) persistedFrames(cuts []optimizer.Cut) (fillers []int) {
	for _, c := range cuts {
		for _, id := range c.Persist {
			if j.fillsFrame(id) {
				fillers = appendNew(fillers, id)
			}
		}
	}
	return fillers
}

func (j *jobGraph) fillsFrame(id int) bool {
	_, fills := j.frames[id]
	return fills
}

// shuffleBytes is the output of all stages, without cached frames.
func (j *jobGraph) shuffleBytes() float64 {
	total := j.graph.Bytes()
	for _, id := range j.ids {
		total += j.frames[id].shuffleBytes - j.frames[id].bytes
	}
	return max(total, 0)
}

// howToReplaceCache says which cached DataFrame a stage filled.
func (j *jobGraph) howToReplaceCache(s model.Stage) string {
	text := "Replace the cache() or persist() of the DataFrame"
	if s.CachedColumns != "" {
		text += " with the columns " + s.CachedColumns
	}
	text += ". It is first computed"
	if tables := j.sources(s); tables != "" {
		text += " from " + tables
	}
	return text + fmt.Sprintf(" in %s (stage %d in the Spark UI).", j.locate(s), s.ID)
}

// frameIteration places a cached frame among those with its columns and call site.
func (j *jobGraph) frameIteration(s model.Stage) (it iteration) {
	for _, id := range j.ids {
		other := j.stages[id]
		if other.Cache == s.Cache && other.CachedColumns == s.CachedColumns && other.CallSite == s.CallSite {
			it.count++
		}
		if id == s.ID {
			it.number = it.count
		}
	}
	if it.count == 1 || s.CachedColumns+s.CallSite == "" {
		return iteration{}
	}
	return it
}
