// Package short measures the speed of a batch script from the beginning of its run.
//
// A short trial has four steps:
//
//  1. The job's folder is copied from a snapshot that all trials share ([Study.Prepare]). Package batch
//     makes the folder's own path lead into the copy, and lists the paths that lead elsewhere.
//  2. Slurm runs watch.sh in the copy. It starts the user's script, notes the size and time of each file
//     that grows, and kills the script when the trial's time is over. It needs only Bash and common tools.
//  3. The files that grew are kept, and the copy is removed ([Trial.Finish]).
//  4. A [Pattern], or else package counter, finds the job's progress in those files. That gives its [Speed] ([Study.Measure]).
//
// Only the last step uses the pattern, so a corrected one needs no new trial.
//
// The watcher lets no trap and no later line of the script run, since those often copy results or submit the next job.
// It then cancels its own job, so that an import from sacct does not take it for a whole run. Slurm counts a node's
// prolog against the time limit, so a long prolog ends a trial early. The script's processes inherit stdbuf, which
// slows a job whose main work is a pipe of text tools.
//
// The first third of the time is dropped, because programs tune themselves then. A trial has no speed if fewer than
// five readings follow, if its counter goes back, or if its progress stops before the end.
//
// An efficiency above 110% is doubted if lines are counted, since every rank may print them, and with --step-grows,
// since the steps then probably do not grow. That flag is also doubted if the script seems to fix its size, or shows
// no worker for each GPU: a job that ignores its size would seem to scale perfectly.
package short
