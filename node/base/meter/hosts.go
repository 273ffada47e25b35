package meter

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

var (
	mpiLaunchers = []string{"mpirun", "mpiexec", "prterun", "orterun"}
	// These are the options and variables of Open MPI, MPICH and Intel MPI, and of the schedulers that they ask.
	hostOptions    = []string{"H", "host", "hosts", "hostlist"}
	fileOptions    = []string{"f", "hostfile", "machinefile", "machine", "default-hostfile"}
	fileVariables  = []string{"PBS_NODEFILE", "PE_HOSTFILE", "LSB_DJOB_HOSTFILE", "HYDRA_HOST_FILE", "I_MPI_HYDRA_HOST_FILE", "OMPI_MCA_orte_default_hostfile", "PRTE_MCA_prte_default_hostfile"}
	countVariables = []string{"SLURM_JOB_NUM_NODES", "FLUX_JOB_NNODES"}
)

// isMPILauncher also accepts names such as mpiexec.hydra.
func isMPILauncher(program string) bool {
	name, _, _ := strings.Cut(filepath.Base(program), ".")
	return slices.Contains(mpiLaunchers, name)
}

// HasOtherHosts reports whether a command line has an MPI launcher that may start ranks on other machines. Its first ranks
// run here, so their CPU time would not show that. A relative path is one in dir.
func HasOtherHosts(words []string, getenv func(string) string, dir string) bool {
	at := slices.IndexFunc(words, isMPILauncher)
	if at < 0 {
		return false
	}
	var hosts []string
	for i := at + 1; i < len(words); i++ {
		name, value, isJoined := strings.Cut(words[i], "=")
		if !strings.HasPrefix(name, "-") {
			// A word after an option may be its value. Any other names the program, whose own options follow.
			if followsOption := strings.HasPrefix(words[i-1], "-") || strings.HasSuffix(words[max(i-2, 0)], "mca"); !followsOption {
				break
			}
			continue
		}
		if !isJoined && i+1 < len(words) {
			value = words[i+1]
		}
		switch name = strings.TrimLeft(name, "-"); {
		case slices.Contains(hostOptions, name):
			hosts = append(hosts, strings.Split(value, ",")...)
		case slices.Contains(fileOptions, name):
			hosts = append(hosts, hostsIn(value, dir)...)
		}
	}
	if len(hosts) > 0 { // they replace the scheduler's
		return slices.ContainsFunc(hosts, isOtherHost)
	}
	hasSeveralNodes := func(variable string) bool {
		n, _ := strconv.Atoi(getenv(variable)) // 0 outside an allocation
		return n > 1
	}
	listsOtherHost := func(variable string) bool { return slices.ContainsFunc(hostsIn(getenv(variable), dir), isOtherHost) }
	return slices.ContainsFunc(countVariables, hasSeveralNodes) || slices.ContainsFunc(fileVariables, listsOtherHost)
}

// hostsIn returns the first word of each line of a host file. One that cannot be read has none.
func hostsIn(path, dir string) (hosts []string) {
	if !filepath.IsAbs(path) {
		path = filepath.Join(dir, path)
	}
	const maxBytes = 16 << 20
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() || info.Size() > maxBytes {
		return nil
	}
	text, _ := os.ReadFile(filepath.Clean(path)) // the launcher reports that
	for line := range strings.Lines(string(text)) {
		if words := strings.Fields(line); len(words) > 0 && !strings.HasPrefix(words[0], "#") {
			hosts = append(hosts, words[0])
		}
	}
	return hosts
}

// isOtherHost takes an entry such as node2:16. It compares names, and asks no name server.
func isOtherHost(entry string) bool {
	name, _, _ := strings.Cut(entry, ":")
	own, _ := os.Hostname() // without it, every name is another
	short := func(name string) string { return strings.ToLower(strings.Split(name, ".")[0]) }
	return !slices.Contains([]string{"localhost", "127", short(own)}, short(name))
}
