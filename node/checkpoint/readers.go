package checkpoint

import (
	"slices"

	"github.com/karasu-project/karasu/model"
)

// awaitedOutputs returns the stages that write a shuffle for which no reader is known yet. Under
// adaptive execution, a stage enters the log only after its parents have ended.
func awaitedOutputs(stages []model.Stage) (awaited []int) {
	read := make(map[int]bool)
	for _, s := range stages {
		for _, id := range s.Parents {
			read[id] = read[id] || !samples(s)
		}
	}
	for _, s := range stages {
		hasWritten := s.Outcome == model.OK && s.ShuffleWriteBytes > 0
		willWrite := s.Outcome == 0 && endsInExchange(s)
		if (hasWritten || willWrite) && !read[s.ID] {
			awaited = append(awaited, s.ID)
		}
	}
	return awaited
}

func endsInExchange(s model.Stage) bool {
	return len(s.Operators) > 0 && s.Operators[len(s.Operators)-1] == "Exchange"
}

// samples reports the sampling pass of a sort, which ends in an exchange but writes nothing. The sort
// then reads the same input again.
func samples(s model.Stage) bool {
	return endsInExchange(s) && s.Outcome == model.OK && s.ShuffleWriteBytes == 0
}

// withReader adds a placeholder that reads the awaited outputs, because a predictor gives a size
// only to an output that has a reader.
func withReader(stages []model.Stage, awaited []int) []model.Stage {
	if len(awaited) == 0 {
		return stages
	}
	return append(slices.Clip(stages), model.Stage{ID: unusedID(stages), Query: -1, Parents: slices.Sorted(slices.Values(awaited))})
}

// unusedID is the first ID above those of all stages.
func unusedID(stages []model.Stage) (id int) {
	for _, s := range stages {
		id = max(id, s.ID+1)
	}
	return id
}
