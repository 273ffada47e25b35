package job

// EarlierVersionDoubt marks the exported runs of a job's earlier versions. A table has no versions, so another
// home would otherwise publish them all as one curve.
const EarlierVersionDoubt = "some runs belong to an earlier version of the job"
