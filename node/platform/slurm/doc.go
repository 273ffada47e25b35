// Package slurm reads and resizes the command lines of sbatch, srun and salloc, and asks Slurm about
// its partitions and about one job. It decides nothing: package wrapper follows the job.
//
// It runs Slurm's own commands with explicit output formats, which Slurm 22.05 to 26.05 print alike
// unless a parser says otherwise. Accounting is optional.
//
// A command runs scontrol twice and sinfo once. The limits on time and memory take two more calls of scontrol, and two
// of sacctmgr if the cluster enforces limits. A job's end takes one call each of scontrol, squeue, sinfo and sacct. A
// pending limit takes one call of sacctmgr for the quality of service, and one for each account above the job.
package slurm
