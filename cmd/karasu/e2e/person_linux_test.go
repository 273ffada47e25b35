package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

const recommendKMeans = "recommend --job segments --infrastructure aws-ec2 --framework spark --algorithm kmeans --input 20GB"

// person is a user with an empty $HOME and no other variable but $PATH.
type person struct {
	*organisation
	host namespace
}

func (n namespace) person(name string) person {
	p := person{newHome(n.t, name), n}
	p.inside = []string{"nsenter", "-t", n.pid, "-n", "env", "-i", "HOME=" + p.home, "PATH=" + os.Getenv("PATH")}
	if err := os.Mkdir(p.home, 0o700); err != nil {
		n.t.Fatal(err)
	}
	n.t.Cleanup(func() { p.killDaemons() })
	return p
}

// start waits for this very daemon. Until it has taken over, one that was started on demand may answer instead.
func (p person) start() {
	p.t.Helper()
	p.launch()
	p.eventually("the daemon of "+p.home+" is ready", func() bool { return strings.Contains(p.log.String(), "msg=ready") })
}

// with returns the same user in a session with a further variable.
func (p person) with(variable string) person {
	session := *p.organisation
	session.inside = append(slices.Clone(p.inside), variable)
	p.t.Cleanup(session.kill)
	return person{&session, p.host}
}

func (p person) configFile() string { return filepath.Join(p.home, ".config/karasu/config.toml") }
func (p person) dataDir() string    { return filepath.Join(p.home, ".local/share/karasu") }

func (p person) daemonLog() string {
	log, _ := os.ReadFile(filepath.Join(p.dataDir(), "on-demand/daemon.log"))
	return string(log)
}

func (p person) editConfig(old, replacement string) {
	p.t.Helper()
	text, err := os.ReadFile(p.configFile())
	if err != nil || !strings.Contains(string(text), old) {
		p.t.Fatalf("config.toml lacks %q: %v", old, err)
	}
	writeFile(p.t, filepath.Dir(p.configFile()), "config.toml", strings.Replace(string(text), old, replacement, 1))
}

func (p person) exitSoon() { p.editConfig(`# idle_exit = "2m"`, `idle_exit = "1s"`) }

// types runs the words of a line with some input, and checks the exit code and that some texts were printed.
func (p person) types(line, input string, code int, texts ...string) string {
	p.t.Helper()
	stdout, stderr, got := p.runInput(input, strings.Fields(line)...)
	out := stdout + stderr
	if got != code || slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(out, text) }) {
		p.t.Fatalf("karasu %s: exit code %d, want %d and %q:\n%s\n%s", line, got, code, texts, out, p.daemonLog())
	}
	return out
}

// processesWith lists the processes that have a variable in their environment and a text in their arguments.
func processesWith(variable, argument string) (pids []int) {
	entries, _ := os.ReadDir("/proc")
	for _, entry := range entries {
		arguments, _ := os.ReadFile("/proc/" + entry.Name() + "/cmdline")
		if !strings.HasPrefix(string(arguments), binary) || !strings.Contains(string(arguments), argument) {
			continue
		}
		environment, _ := os.ReadFile("/proc/" + entry.Name() + "/environ")
		if pid, err := strconv.Atoi(entry.Name()); err == nil && slices.Contains(strings.Split(string(environment), "\x00"), variable) {
			pids = append(pids, pid)
		}
	}
	return pids
}

// daemons lists those that the user's commands have started.
func (p person) daemons() []int { return processesWith("HOME="+p.home, "--on-demand") }

func (p person) killDaemons() (killed bool) {
	for _, pid := range p.daemons() {
		killed = syscall.Kill(pid, syscall.SIGKILL) == nil || killed
	}
	return killed
}

func (p person) awaitNoProcess() {
	p.t.Helper()
	p.eventually("no process remains", func() bool { return len(processesWith("HOME="+p.home, "")) == 0 })
}

// hasNoSocket checks that the user's one daemon has no TCP or UDP socket in a state of ss(8).
func (p person) hasNoSocket(state string) {
	p.t.Helper()
	sockets, err := exec.Command("nsenter", "-t", p.host.pid, "-n", "ss", "-tunp", state).Output()
	daemons := p.daemons()
	if err != nil || len(daemons) != 1 || strings.Contains(string(sockets), fmt.Sprintf("pid=%d,", daemons[0])) {
		p.t.Fatalf("want one daemon without sockets, got %v (%v):\n%s", daemons, err, sockets)
	}
}

// kmeansRuns is a table of four runs, which is enough to be published.
func kmeansRuns(job string) string {
	table := "infrastructure,framework,algorithm,job,machine_type,nodes,input_bytes,runtime_s\n"
	for _, nodes := range []int{2, 4, 8, 16} {
		table += fmt.Sprintf("aws-ec2,spark,kmeans,%s,m5.xlarge,%d,20GB,%d\n", job, nodes, 60+4000/nodes)
	}
	return table
}
