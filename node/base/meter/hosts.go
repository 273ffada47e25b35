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
	// variableOptions take a name and a value, or both in one word. programOptions take a remote shell or another helper.
	variableOptions = []string{"genv", "env"}
	programOptions  = []string{"launcher-exec", "bootstrap-exec", "launch-agent"}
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
	hosts := hostsAmong(words[at+1:], dir)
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

// hostsAmong returns the hosts that the arguments of a launcher name before its program, whose own options follow.
func hostsAmong(arguments []string, dir string) (hosts []string) {
	for len(arguments) > 0 && strings.HasPrefix(arguments[0], "-") {
		name, joined, isJoined := strings.Cut(strings.TrimLeft(arguments[0], "-"), "=")
		value, rest := joined, arguments[1:]
		if count := countValues(name, rest, dir); !isJoined && count > 0 {
			value, rest = rest[0], rest[count:]
		}
		switch arguments = rest; {
		case slices.Contains(hostOptions, name):
			hosts = append(hosts, strings.Split(value, ",")...)
		case slices.Contains(fileOptions, name):
			hosts = append(hosts, hostsIn(value, dir)...)
		}
	}
	return hosts
}

// countValues returns how many of the words after an option belong to it. The launchers have hundreds of options, so
// any other than these is taken to have one value, unless the next word is an option or a program.
func countValues(option string, next []string, dir string) int {
	switch {
	case len(next) == 0:
		return 0
	case strings.HasSuffix(option, "mca"), slices.Contains(variableOptions, option) && !strings.Contains(next[0], "="):
		return min(2, len(next))
	case slices.Contains(slices.Concat(hostOptions, fileOptions, programOptions), option):
		return 1
	case strings.HasPrefix(next[0], "-"), isProgram(next[0], dir):
		return 0
	}
	return 1
}

// isProgram reports whether a word is the path of an executable file. A bare name may be a value, such as ssh.
func isProgram(word, dir string) bool {
	if isBareName := !strings.Contains(word, "/"); isBareName {
		return false
	}
	info, err := os.Stat(pathIn(dir, word))
	return err == nil && info.Mode().IsRegular() && info.Mode()&0o111 != 0
}

func pathIn(dir, path string) string {
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(dir, path)
}

// hostsIn returns the first word of each line of a host file. One that cannot be read has none.
func hostsIn(path, dir string) (hosts []string) {
	path = pathIn(dir, path)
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
