// Package scaling predicts the runtime of a job at other cluster sizes from one run, by
// replaying the run's stages on another number of task slots.
//
// A [Profile] is one run. A [Curve] joins the profiles of one job and input at one or more
// sizes and predicts runtimes with 80% intervals. Memory is not modelled: a job that
// caches or spills can be much slower on a smaller cluster than predicted.
//
// A [Demand] is one run too. It is replayed task by task under an [Allocation], to find the
// executor time that Spark's dynamic allocation would hold.
//
// docs/design/predict.md lists the assumptions of a replay, and package replay measures it.
//
// Where only a stage's total time is known, its tasks' durations are assumed to vary by 20%. The interval widens with
// the distance from the observed size, to about 22% either way at half of it. Between two observed sizes, both
// predictions are blended.
package scaling
