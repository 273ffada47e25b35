package params

// The trials of a search.
const (
	// DisturbedFactor is the ratio of runtimes from which a trial disagrees with another on its size, or
	// with the job's curve. It is four times the usual noise of 6%.
	DisturbedFactor = 1.27
	// SurprisingWidth is how far outside a forecast a trial disagrees with it, in half-widths of the 80% interval.
	SurprisingWidth = 1.3
	// Superlinear is the parallel efficiency from which a study's table shows more than 100%.
	Superlinear = 1.005
	// DeepCliffRisk is the probability of failure from which a size is far below a cliff.
	DeepCliffRisk = 0.5
	// DeepCliffSlowdown is the same for the slowdown beyond linear scaling.
	DeepCliffSlowdown = 1.5
)
