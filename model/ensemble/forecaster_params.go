package ensemble

// The prior of a [Forecaster]'s log runtime, over the logarithms of total vCPUs and total memory.
const (
	// genericSlope means that twice the vCPUs save 38% of the runtime.
	genericSlope, slopeSD = -0.7, 0.25
	// bendSD and memorySD are the sizes of smooth deviations from a power law, and roughSD that of
	// abrupt ones, such as another wave of tasks. All extend over about one unit.
	bendSD, memorySD, roughSD = 0.18, 0.09, 0.08
	// Machines differ by processor series, by family and by vCPUs per node.
	seriesSD, familySD, nodeSD = 0.06, 0.04, 0.06
	// levelVariance leaves the mean log runtime to the measurements. Machines with and without GPUs
	// do not share acceleratorVariance of it.
	levelVariance, acceleratorVariance = 10, 2
	// scoreSlope is the change per unit of log CPU score. Jobs also wait for I/O.
	scoreSlope, typicalScore = -0.4, 2.8
	// A node loses reservedVCPUs to its daemons, and contention per vCPU to its shared disk and network.
	reservedVCPUs, contention = 0.25, 0.005
	// outlierFactor is beyond the slowdown of a memory cliff.
	outlierFactor = 50
)

// How related jobs count in a [Forecaster].
const (
	// jobsPerOwner, pointsPerJob and evidenceRuns bound the work. The nearest are used.
	jobsPerOwner, pointsPerJob, evidenceRuns = 8, 40, 16
	// relatedSD is the error of a related job's log runtime.
	relatedSD = 0.05
	// likeness is the correlation between two jobs that scale alike, as [Params.Shrinkage] is.
	likeness = 0.9
	// A related job's fit is the Bayes factor that the job's measurements give it. Below minFit it is
	// not used. maxFit keeps one lucky match from outweighing many organisations.
	minFit, maxFit = 0.02, 4
	// minRelevance ignores a job whose input differs by a factor of over a thousand.
	minRelevance = 0.002
	// A related job has an opinion on a step if its runs explain minKnown of the step's variance.
	// From minCompared they count as a comparison, and from fullyMeasured as a whole measurement.
	minKnown, minCompared, fullyMeasured = 0.05, 0.4, 0.8
	// soloWeight is the weight of the job's own estimate, in organisations. One organisation then has
	// two thirds of the say. It falls with the variance where they agree.
	soloWeight = 0.5
	// priorOrganisations is the weight of the prior variance against the spread between organisations.
	// Three that agree exactly leave a fifth of the variance, and five a ninth.
	priorOrganisations = 0.5
	// minAgreedSD is how much jobs differ even where all known ones agree.
	minAgreedSD = 0.03
	// steepestSlope and maxTypeEffect bound what a record can claim for a size and for a machine type.
	steepestSlope, maxTypeEffect = -3, 1.5
	// minCliff and maxCliff bound the log slowdown, beyond that of linear scaling, that counts as a cliff.
	minCliff, maxCliff = 0.2, 2
	// sharedFailure is the probability that a job fails where all related ones do.
	sharedFailure = 0.5
	// memoryTolerance is the difference of log memory that counts as none.
	memoryTolerance = 0.1
)
