package e2e

import (
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/karasu-project/karasu/cmd/karasu/internal/clitest"
)

// slurmConf takes the cluster's folder, name and number of nodes, and the port of its last node.
// All nodes are processes on this machine, and many jobs can share one.
const slurmConf = `ClusterName=%[2]s
SlurmctldHost=localhost(127.0.0.1)
SlurmUser=root
AuthInfo=socket=%[1]s/munge.sock
StateSaveLocation=%[1]s/state
SlurmdSpoolDir=%[1]s/spool-%%n
TmpFS=%[1]s/spool-%%n
SlurmctldPidFile=%[1]s/slurmctld.pid
SlurmdPidFile=%[1]s/%%n.pid
JobCompType=jobcomp/filetxt
JobCompLoc=%[1]s/ended.txt
ProctrackType=proctrack/linuxproc
TaskPlugin=task/none
JobAcctGatherType=jobacct_gather/linux
MpiDefault=none
MailProg=/bin/true
SelectType=select/cons_tres
SelectTypeParameters=CR_Core_Memory
DefMemPerCPU=50
SchedulerParameters=sched_interval=1,batch_sched_delay=0,bf_interval=2
SlurmdParameters=config_overrides
ReturnToService=2
KillWait=2
GresTypes=gpu
NodeName=n[1-%[3]d] NodeHostname=localhost NodeAddr=127.0.0.1 Port=[17001-%[4]d] CPUs=64 Sockets=2 CoresPerSocket=32 RealMemory=256000
NodeName=g1 NodeHostname=localhost NodeAddr=127.0.0.1 Port=17000 CPUs=32 RealMemory=128000 Gres=gpu:a100:2
PartitionName=DEFAULT State=UP OverSubscribe=FORCE:64 Nodes=n[1-%[3]d]
PartitionName=batch Default=YES
PartitionName=gpu Nodes=g1
`

// slurmdbdConf takes the cluster's folder.
const slurmdbdConf = `DbdHost=localhost
DbdAddr=127.0.0.1
SlurmUser=root
AuthInfo=socket=%[1]s/munge.sock
PidFile=%[1]s/slurmdbd.pid
StorageType=accounting_storage/mysql
StorageHost=127.0.0.1
StorageUser=root
`

// slurmCluster is Slurm in a network namespace that has only loopback. Its partition batch has all
// nodes but g1, which is the partition gpu.
type slurmCluster struct {
	namespace
	dir string
	// unprivileged is true if new users run as nobody, and get only the CPUs that they ask for.
	unprivileged bool
}

// startSlurm starts a cluster with further lines of slurm.conf. With accounting, it also has a database.
func startSlurm(t *testing.T, name string, nodes int, settings string, accounting bool) *slurmCluster {
	t.Helper()
	if os.Getenv("KARASU_SLURM") == "" {
		t.Skip("needs Slurm and takes a few minutes; run make slurm")
	}
	dir, err := os.MkdirTemp("", "slurm-") // short, because it holds sockets
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	c := &slurmCluster{namespace: newNamespace(t), dir: dir}
	// The resolver ignores IPv4 unless there is an address besides 127.0.0.1.
	c.must("sh", "-ec", "hostname localhost; ip addr add 127.0.0.2/8 dev lo")
	// Jobs get the system's Python. On a busy machine, a version manager's wrapper can take a whole short trial to start.
	c.must("sh", "-ec", "mkdir -m 755 bin; ln -s /usr/bin/python3 bin/python3")
	if accounting {
		settings += "\nAccountingStorageType=accounting_storage/slurmdbd\nAccountingStorageHost=127.0.0.1\nAccountingStoragePass=" + dir + "/munge.sock"
	}
	writeFile(t, dir, "slurm.conf", fmt.Sprintf(slurmConf, dir, name, nodes, 17000+nodes)+settings+"\n")
	writeFile(t, dir, "gres.conf", "NodeName=g1 Name=gpu Type=a100 File=/dev/null\nNodeName=g1 Name=gpu Type=a100 File=/dev/zero\n")
	// The cluster uses no cgroups, but where only version 2 is mounted, slurmd would ask D-Bus for one.
	plugin := "cgroup/v1"
	if slurmRelease() >= "23.11" {
		plugin = "disabled"
	}
	writeFile(t, dir, "cgroup.conf", "CgroupPlugin="+plugin+"\n")
	// With JobSubmitPlugins=lua, a user can have a rule of the site.
	writeFile(t, dir, "job_submit.lua", `function slurm_job_modify() return slurm.SUCCESS end
function slurm_job_submit(job) local rule = loadfile("`+dir+`/" .. (job.name or "") .. ".lua"); return rule and rule(job) or slurm.SUCCESS end`)
	writeFile(t, dir, "munge.key", rand.Text()+rand.Text())
	c.serve("munged", "--foreground", "--force", "--key-file="+dir+"/munge.key", "--socket="+dir+"/munge.sock", "--pid-file="+dir+"/munge.pid", "--seed-file="+dir+"/munge.seed")
	c.await("munge", "--no-input", "--socket="+dir+"/munge.sock")
	if accounting {
		c.startAccounting(name)
	}
	c.serve("slurmctld", "-D", "-c")
	notice := dir + "/oom_notice.so"
	if out, err := exec.Command("gcc", "-shared", "-fPIC", "-o", notice, "testdata/oom_notice.c").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	c.serve("env", "LD_PRELOAD="+notice, "slurmd", "-D", "-N", "g1")
	for n := 1; n <= nodes; n++ {
		c.serve("env", "LD_PRELOAD="+notice, "slurmd", "-D", "-N", fmt.Sprint("n", n))
	}
	c.await("sh", "-c", fmt.Sprintf(`test "$(sinfo -h -p batch -o '%%D %%t')" = '%d idle'`, nodes))
	t.Cleanup(func() { // the steps of a job would outlive slurmd
		_, _ = c.output("sh", "-c", "scancel --user=root; scancel --user=nobody")
		c.await("sh", "-c", `test -z "$(squeue -h)"`)
	})
	return c
}

// slurmRelease returns the installed one, such as 22.05.8, or "".
func slurmRelease() string {
	out, _ := exec.Command("slurmctld", "-V").Output()
	return regexp.MustCompile(`\d+\.\d+\.\d+`).FindString(string(out))
}

// startAccounting starts slurmdbd, with a quality of service named short that allows two nodes.
func (c *slurmCluster) startAccounting(name string) {
	data := c.dir + "/database"
	c.must("mariadb-install-db", "--no-defaults", "--user=root", "--datadir="+data, "--tmpdir="+c.dir, "--skip-name-resolve", "--skip-test-db", "--innodb-log-file-size=8M")
	c.serve("mariadbd", "--no-defaults", "--user=root", "--datadir="+data, "--tmpdir="+c.dir, "--socket="+c.dir+"/mariadb.sock", "--bind-address=127.0.0.1",
		"--skip-grant-tables", "--skip-name-resolve", "--innodb-log-file-size=8M", "--innodb-flush-log-at-trx-commit=0")
	c.await("test", "-S", c.dir+"/mariadb.sock")
	writeFile(c.t, c.dir, "slurmdbd.conf", fmt.Sprintf(slurmdbdConf, c.dir))
	c.serve("slurmdbd", "-D")
	c.await("sacctmgr", "--immediate", "add", "cluster", name)
	c.must("sacctmgr", "--immediate", "add", "qos", "short", "MaxTRESPerJob=node=2")
	c.must("sacctmgr", "--immediate", "modify", "user", "root", "set", "qos=normal,short")
}

func writeFile(t *testing.T, dir, name, text string) string {
	t.Helper()
	path := filepath.Join(dir, name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// enter returns the beginning of a command that runs on the login node, in a folder.
func (c *slurmCluster) enter(dir string) []string {
	path := "PATH=" + c.dir + "/bin:" + os.Getenv("PATH")
	return []string{"nsenter", "-t", c.pid, "-n", "-u", "--wd=" + dir, "env", path, "SLURM_CONF=" + c.dir + "/slurm.conf"}
}

func (c *slurmCluster) command(args ...string) *exec.Cmd {
	args = append(c.enter(c.dir), args...)
	return exec.Command(args[0], args[1:]...)
}

func (c *slurmCluster) output(args ...string) (string, error) {
	out, err := c.command(args...).CombinedOutput()
	return strings.TrimSpace(string(out)), err
}

func (c *slurmCluster) must(args ...string) string {
	c.t.Helper()
	out, err := c.output(args...)
	if err != nil {
		c.t.Fatalf("%s: %v\n%s", args, err, out)
	}
	return out
}

// slowPoll is [clitest.Poll] for conditions that cost a process each.
func slowPoll(ok func() bool) bool {
	return clitest.Poll(func() bool {
		time.Sleep(300 * time.Millisecond)
		return ok()
	})
}

// await repeats a command until it succeeds.
func (c *slurmCluster) await(args ...string) {
	c.t.Helper()
	if !slowPoll(func() bool { return c.command(args...).Run() == nil }) {
		c.must(args...)
	}
}

// serve runs a daemon until the test ends, and shows the end of a controller's log if the test fails.
func (c *slurmCluster) serve(args ...string) {
	c.t.Helper()
	log, cmd := new(safeBuffer), c.command(args...)
	cmd.Stdout, cmd.Stderr, cmd.WaitDelay = log, log, time.Second
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := cmd.Start(); err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(func() {
		_, _ = cmd.Process.Kill(), cmd.Wait()
		if text := log.String(); c.t.Failed() && slices.Contains([]string{"slurmctld", "slurmdbd"}, args[0]) {
			c.t.Logf("%s:\n%s", args, text[max(len(text)-1000, 0):])
		}
	})
}

// endedJob is a line of the controller's own log of jobs, which Karasu does not read.
type endedJob struct {
	id, state, partition string
	nodes                int
	seconds              float64
}

// ended returns the last attempt of each job with a name, the earliest first.
func (c *slurmCluster) ended(name string) (jobs []endedJob) {
	text, _ := os.ReadFile(c.dir + "/ended.txt") // it is missing until a job has ended
	for line := range strings.Lines(string(text)) {
		fields := map[string]string{}
		for word := range strings.FieldsSeq(line) {
			key, value, _ := strings.Cut(word, "=")
			fields[key] = value
		}
		if fields["Name"] != name {
			continue
		}
		start, _ := time.Parse("2006-01-02T15:04:05", fields["StartTime"])
		end, _ := time.Parse("2006-01-02T15:04:05", fields["EndTime"])
		nodes, _ := strconv.Atoi(fields["NodeCnt"])
		job := endedJob{fields["JobId"], fields["JobState"], fields["Partition"], nodes, end.Sub(start).Seconds()}
		jobs = append(slices.DeleteFunc(jobs, func(earlier endedJob) bool { return earlier.id == job.id }), job)
	}
	return jobs
}

// slurmUser is an organisation on a login node. Its jobs all have the same name, which is its own.
type slurmUser struct {
	*organisation
	slurm     *slurmCluster
	name, dir string
}

// user runs a parallel subtest for a new organisation, and checks that this leaves nothing in the queue.
func (c *slurmCluster) user(name string, test func(t *testing.T, u *slurmUser)) {
	c.t.Run(name, func(t *testing.T) {
		t.Parallel()
		u := c.newUser(t, name)
		u.start()
		test(t, u)
	})
}

func (c *slurmCluster) newUser(t *testing.T, name string) *slurmUser {
	own := *c
	own.t = t
	u := &slurmUser{newHome(t, name), &own, name, t.TempDir()}
	// The last two would hide every job from Karasu, if it did not remove them.
	u.inside = append(c.enter(u.dir), "SBATCH_JOB_NAME="+name, "SLURM_JOB_NAME="+name, "SQUEUE_PARTITION=gpu", "SCANCEL_PARTITION=gpu")
	if c.unprivileged {
		u.dropPrivileges()
	} else { // so that a script without options has whole nodes
		u.inside = append(u.inside, "SBATCH_EXCLUSIVE=exclusive", "SALLOC_EXCLUSIVE=exclusive", "SLURM_EXCLUSIVE=exclusive")
	}
	u.must("init", "--org", name, "--local", "--listen", "/ip4/127.0.0.1/tcp/0")
	t.Cleanup(func() {
		if left := u.queued("PENDING,RUNNING,SUSPENDED"); left != "" {
			t.Errorf("left in the queue: %s", left)
		}
	})
	return u
}

// queued returns the IDs of the user's jobs in some states.
func (u *slurmUser) queued(states string) string {
	return u.slurm.must("squeue", "-h", "--name="+u.name, "--states="+states, "-o", "%i")
}

// script writes md.sh.
func (u *slurmUser) script(lines ...string) {
	writeFile(u.t, u.dir, "md.sh", "#!/bin/bash\n"+strings.Join(lines, "\n")+"\n")
	u.slurm.must("chmod", "a+r", filepath.Join(u.dir, "md.sh"))
}

// dropPrivileges makes the user nobody, who owns the home and the working folder.
func (u *slurmUser) dropPrivileges() {
	u.slurm.must("chmod", "a+rx", u.slurm.dir, u.slurm.dir+"/slurm.conf", filepath.Dir(binary), filepath.Dir(u.dir))
	u.slurm.must("chown", "nobody", u.dir, filepath.Dir(u.home))
	u.inside = append(u.inside, "setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups", "env", "USER=nobody", "HOME="+u.dir)
}

// background is a command of Karasu that is running.
type background struct {
	t      *testing.T
	cmd    *exec.Cmd
	output *safeBuffer
}

// begin starts Karasu with the words of a line.
func (u *slurmUser) begin(line string) *background {
	u.t.Helper()
	args := slices.Concat(u.inside, []string{"KARASU_HOME=" + u.home, u.program}, strings.Fields(line))
	b := &background{u.t, exec.Command(args[0], args[1:]...), new(safeBuffer)}
	b.cmd.Stdout, b.cmd.Stderr, b.cmd.WaitDelay = b.output, b.output, time.Second // a supervisor may keep the streams
	if err := b.cmd.Start(); err != nil {
		u.t.Fatal(err)
	}
	u.t.Cleanup(func() { _ = b.cmd.Process.Kill() })
	return b
}

// search begins a search of the job md, with further flags and its command.
func (u *slurmUser) search(line string) *background {
	return u.begin("search run --job md --algorithm gromacs " + line)
}

// awaits waits until the command has printed a text.
func (b *background) awaits(text string) *background {
	b.t.Helper()
	if !clitest.Poll(func() bool { return strings.Contains(b.output.String(), text) }) {
		b.t.Fatalf("the command did not print %q:\n%s", text, b.output)
	}
	return b
}

func (b *background) signal(s syscall.Signal) *background {
	if err := b.cmd.Process.Signal(s); err != nil {
		b.t.Fatal(err)
	}
	return b
}

// ends waits for the command, checks its exit code and that it printed some texts, and returns its output.
func (b *background) ends(code int, texts ...string) string {
	b.t.Helper()
	watchdog := time.AfterFunc(3*waitLimit/2, func() { _ = b.cmd.Process.Kill() })
	defer watchdog.Stop()
	_ = b.cmd.Wait() // its exit code is checked
	out := b.output.String()
	isMissing := func(text string) bool { return !strings.Contains(out, text) }
	if got := b.cmd.ProcessState.ExitCode(); got != code || slices.ContainsFunc(texts, isMissing) {
		b.t.Fatalf("got exit code %d, want %d and %q:\n%s", got, code, texts, out)
	}
	return out
}

// storedRun is a run of the job md.
type storedRun struct {
	Configuration struct {
		MachineType string `json:"machine_type"`
		ScaleOut    int    `json:"scale_out"`
	}
	Seconds float64 `json:"runtime_seconds"`
	Outcome string
}

// hasRuns checks the outcomes of the stored runs, and that each has the size and the runtime of a job of its own.
func (u *slurmUser) hasRuns(outcomes ...string) []storedRun {
	u.t.Helper()
	var list struct{ Runs []storedRun }
	u.query(&list, "runs", "list")
	jobs := u.slurm.ended(u.name)
	var got []string
	for _, r := range list.Runs {
		got = append(got, strings.ToLower(strings.TrimPrefix(r.Outcome, "OUTCOME_")))
		at := slices.IndexFunc(jobs, func(j endedJob) bool {
			return j.nodes == r.Configuration.ScaleOut && j.partition == r.Configuration.MachineType && max(j.seconds, 0.001) == r.Seconds
		})
		if at < 0 {
			u.t.Fatalf("the run %+v is none of Slurm's jobs: %+v", r, jobs)
		}
		jobs = slices.Delete(jobs, at, at+1)
	}
	if !slices.Equal(got, outcomes) {
		u.t.Fatalf("the runs are %+v, want %s", list.Runs, outcomes)
	}
	return list.Runs
}

// hasJobs checks the final states of all jobs that the user has submitted.
func (u *slurmUser) hasJobs(states ...string) {
	u.t.Helper()
	var got []string
	for _, job := range u.slurm.ended(u.name) {
		got = append(got, job.state)
	}
	if !slices.Equal(got, states) {
		u.t.Errorf("the jobs ended as %s, want %s", got, states)
	}
}

// killSupervisor kills the child of a search that supervises its only trial.
func (b *background) killSupervisor() { b.signalSupervisor(syscall.SIGKILL) }

func (b *background) signalSupervisor(s syscall.Signal) {
	b.t.Helper()
	threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", b.cmd.Process.Pid))
	for _, file := range threads {
		text, _ := os.ReadFile(file)
		if pid, err := strconv.Atoi(strings.TrimSpace(string(text))); err == nil && syscall.Kill(pid, s) == nil {
			return
		}
	}
	b.t.Fatal("the search has no supervisor")
}
