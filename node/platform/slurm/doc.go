// Package slurm reads and resizes the command lines of sbatch, srun and salloc, and asks Slurm about
// its partitions and about one job. It decides nothing: package wrapper follows the job.
//
// It runs Slurm's own commands with explicit output formats, which Slurm 22.05 to 26.05 print alike
// unless a parser says otherwise. Accounting is optional.
package slurm
