// Package ensemble combines data from other workloads with the runs of one
// target workload. It provides the models behind collaborative search.
//
// Throughout the package, a workload's log runtime is split into its level, the
// mean over configurations, and its shape, the relative runtimes that remain. A
// support model describes another workload, and a trace is one source's runs of
// such a workload.
//
// [Forecaster] predicts a job that has runs, and is behind every runtime that
// Karasu states for such a job. Two more ensembles choose the trials of a
// search.
//
// [Ensemble], the evidence-weighted one, is a mixture of Gaussian hypotheses
// about the target's log runtime over the candidate configurations. The solo
// hypotheses use no other workload: they are a smooth prior with a trend, at
// several scales, with and without a memory cliff. Each of the others is that
// prior conditioned on the runs of one support workload. Every hypothesis is
// conditioned exactly on the target's own runs, and weighted by its prior mass
// times its evidence (marginal likelihood). The steps are:
//
//  1. features of a configuration (features.go),
//  2. the prior of the relative runtimes (prior.go),
//  3. memory cliffs (hypothesis.go),
//  4. the mean log runtime,
//  5. plausibility and agreement of traces (plausibility.go, agreement.go,
//     support.go),
//  6. the posterior of a support model (shape.go),
//  7. its hypotheses and their prior mass (hypothesis.go),
//  8. conditioning and weights (evidence.go).
//
// The acquisition function and the stopping rule are in optimizer/search.
//
// The other is the ranking-weighted ensemble (RGPE; Feurer, Letham and Bakshy
// 2018) as published in the Karasu paper (arXiv 2308.11792).
//
// The package is deterministic: the same input gives the same numbers on any
// number of cores. It does no input or output. Instead of non-finite numbers,
// its functions return errors that wrap [ErrInvalid].
package ensemble
