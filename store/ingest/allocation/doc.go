// Package allocation has the rules for runs that state what they had instead of a size, as the rows of Slurm's
// accounting do, and those of a table of cores, ranks or GPUs. [Sizes] derives their sizes, [Match] finds the stored
// run of a row, [Merge] joins the two, and [Attempt] relates the rows of a requeued job. It does no input or output.
package allocation
