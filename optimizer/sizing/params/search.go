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
	// ProbablyRejected is the probability that a program rejects a number of ranks from which that number is neither
	// advised nor repeated.
	ProbablyRejected = 0.5
	// PossiblyRejected replaces it for a study that has completed on only one size.
	PossiblyRejected = 0.25
	// ProbableLimit is the probability that a size is too small, or too large, from which a job with several failures avoids it.
	ProbableLimit = 0.6
	// FutileRisk is the probability of failure from which a size gets no trial.
	FutileRisk = 0.8
	// DeepCliffRisk is the probability of failure from which a size is far below a cliff.
	DeepCliffRisk = 0.5
	// DeepCliffSlowdown is the same for the slowdown beyond linear scaling.
	DeepCliffSlowdown = 1.5
)
