package slurm

import (
	"fmt"
	"slices"
	"strings"
)

// The options of sbatch, srun and salloc, as in Slurm's src/common/slurm_opt.c. A switch takes no value,
// or only one that is attached to it.
var (
	longSwitches = strings.Fields(`async bcast bell compress consolidate-segments contiguous disable-status exact exclusive external
		external-launcher get-user-env help hold ignore-pbs immediate interactive kill-command kill-on-bad-exit label multi-prog nice no-allocate
		no-bell no-kill no-requeue no-shell oom-kill-step overcommit overlap oversubscribe parsable preserve-env propagate pty quiet
		quit-on-interrupt reboot requeue resv-ports send-libs spread-job spread-segments stepmgr test-only unbuffered usage use-min-nodes verbose
		version wait-for-children whole x11`)
	longValued = strings.Fields(`accel-bind account acctg-freq array batch bb bbf bcast-exclude begin chdir cluster cluster-constraint clusters
		comment constraint container container-id core-spec cores-per-socket cpu-bind cpu-freq cpu_bind cpus-per-gpu cpus-per-task deadline
		delay-boot dependency distribution epilog error exclude export export-file extra extra-node-info gid gpu-bind gpu-freq gpus gpus-per-node
		gpus-per-socket gpus-per-task gres gres-flags het-group hint ignore-signals input job-name jobid kill-on-invalid-dep licenses mail-type
		mail-user mcs-label mem mem-bind mem-per-cpu mem-per-gpu mem-update mincpus mpi msg-timeout network nodefile nodelist nodes ntasks
		ntasks-per-core ntasks-per-gpu ntasks-per-node ntasks-per-socket open-mode output partition prefer priority profile prolog qos relative
		reservation resources runtime segment signal slurmd-debug sockets-per-node switches task-epilog task-prolog tasks-per-node thread-spec
		threads threads-per-core time time-min tmp treewidth tres-bind tres-per-task uid wait wait-all-nodes wckey wrap`)
)

const (
	shortValued = "AabBcCdDeFGiJLmMnNopqrStTWwx"
	// shortOptional take the rest of their word as a value, but never the next word.
	shortOptional = "IKk"
)

// canonicalNames maps the other names of the options that this package reads.
var canonicalNames = map[string]string{
	"a": "array", "G": "gpus", "M": "clusters", "N": "nodes", "n": "ntasks", "p": "partition", "Q": "quiet", "W": "wait",
	"A": "account", "b": "begin", "c": "cpus-per-task", "d": "dependency", "e": "error", "H": "hold", "J": "job-name", "o": "output", "q": "qos", "t": "time",
	"cluster": "clusters", "tasks-per-node": "ntasks-per-node",
}

// option is one option with its value.
type option struct {
	name, value string
	// words spell the option on a command line.
	words []string
}

// optionReader splits words into options as getopt_long(3) does for one program.
type optionReader struct {
	program Program
	options []option
	// rest are the words that have not been read.
	rest []string
}

// readOptions returns the options before the first other word, and the words from there on.
func readOptions(program Program, words []string) (options []option, rest []string, err error) {
	r := optionReader{program: program, rest: words}
	for err == nil && len(r.rest) > 0 && isOption(r.rest[0]) {
		word := r.next()
		if strings.HasPrefix(word, "--") {
			err = r.readLong(word)
		} else {
			err = r.readShort(word)
		}
	}
	return r.options, r.rest, err
}

func isOption(word string) bool { return strings.HasPrefix(word, "-") && word != "-" && word != "--" }

func (r *optionReader) next() string {
	word := r.rest[0]
	r.rest = r.rest[1:]
	return word
}

func (r *optionReader) add(name, value string, words ...string) {
	r.options = append(r.options, option{canonical(name), value, words})
}

func canonical(name string) string {
	if other, ok := canonicalNames[name]; ok {
		return other
	}
	return name
}

// addWithNext adds an option whose value is the next word.
func (r *optionReader) addWithNext(name, word string) error {
	if len(r.rest) == 0 {
		return fmt.Errorf("the option %s has no value", word)
	}
	value := r.next()
	r.add(name, value, word, value)
	return nil
}

// isWaitSwitch reports whether an option is the --wait of sbatch. That of srun takes a number of seconds.
func (r *optionReader) isWaitSwitch(name string) bool {
	return r.program == Sbatch && canonical(name) == "wait"
}

func (r *optionReader) readLong(word string) error {
	typed, value, attached := strings.Cut(word[2:], "=")
	name, known := longName(typed)
	takesNext := !attached && slices.Contains(longValued, name) && !r.isWaitSwitch(name)
	if takesNext {
		return r.addWithNext(name, word)
	}
	// Plugins add options, and nothing says whether they take a value.
	mayTakeNext := !known && !attached && len(r.rest) > 0 && !strings.HasPrefix(r.rest[0], "-")
	if mayTakeNext {
		return fmt.Errorf("the option %s is not known; write it as %[1]s=VALUE, or if it has no value, put it before another option", word)
	}
	r.add(name, value, word)
	return nil
}

// longName returns the option that a name spells, or is the only abbreviation of.
func longName(typed string) (name string, known bool) {
	all := slices.Concat(longSwitches, longValued)
	if slices.Contains(all, typed) {
		return typed, true
	}
	matches := slices.DeleteFunc(all, func(name string) bool { return !strings.HasPrefix(name, typed) })
	if len(matches) != 1 {
		return typed, false
	}
	return matches[0], true
}

// readShort splits a word such as -WN4 into one option for each letter.
func (r *optionReader) readShort(word string) error {
	for i := 1; i < len(word); i++ {
		name, attached := word[i:i+1], word[i+1:]
		valued := strings.Contains(shortValued, name) && !r.isWaitSwitch(name)
		switch {
		case name == "-":
			return fmt.Errorf("the option %s is not known", word)
		case valued && attached == "":
			return r.addWithNext(name, "-"+name)
		case valued, strings.Contains(shortOptional, name):
			r.add(name, attached, "-"+name+attached)
			return nil
		}
		r.add(name, "", "-"+name)
	}
	return nil
}
