// Lets Slurm report a kill for memory as it does with cgroups, which the test clusters lack. Preloaded into slurmd, this
// turns a task's death by SIGUSR2 into the status with which Slurm's cgroup plugin marks one. Slurm does all the rest.
#include <signal.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

enum { SLURM_SIG_OOM = 253 };

pid_t wait4(pid_t awaited, int *status, int options, struct rusage *usage) {
	pid_t ended = syscall(SYS_wait4, awaited, status, options, usage);
	if (ended <= 0 || status == NULL) {
		return ended;
	}
	if (WIFSIGNALED(*status) && WTERMSIG(*status) == SIGUSR2) {
		*status = SLURM_SIG_OOM;
	}
	return ended;
}

pid_t wait3(int *status, int options, struct rusage *usage) { return wait4(-1, status, options, usage); }
