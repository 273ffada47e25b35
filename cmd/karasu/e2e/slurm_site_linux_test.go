package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestSlurmSite has three unprivileged users without homes study jobs of one name through one daemon.
func TestSlurmSite(t *testing.T) {
	t.Parallel()
	c := startSlurm(t, "campus", 4, "MinJobAge=600", false)
	peer := c.newUser(t, "north")
	peer.configure("north", "")
	peer.start()
	site := c.newUser(t, "uni")
	ca := writeCertificate(t, c.dir)
	site.configure("uni", peer.bootstrap()+siteAPI+fmt.Sprintf("tls_cert = %q\ntls_key = %q\n", ca, filepath.Join(c.dir, "key.pem")))
	site.start()

	// Slurm needs accounts that exist, and every Debian system has these.
	accounts := []string{"nobody", "www-data", "games"}
	var users []*slurmUser
	for i, account := range accounts {
		u := site.admit(account, ca)
		u.script(wholeNodes, fmt.Sprintf("echo $((20 + %d / SLURM_NNODES)) >$KARASU_RUNTIME_FILE", 2400*(i+1)))
		users = append(users, u)
	}
	users[0].search(allAtOnce).ends(1, "ask its operator to run karasu catalog slurm")
	site.must("catalog", "slurm", "--infrastructure", "uni-hpc")

	var studies []*background
	for _, u := range users {
		studies = append(studies, u.search(allAtOnce))
	}
	for i, u := range users {
		studies[i].ends(0, "Result: 4xbatch,", "in 3 trials", "is published, with 1 peer connected")
		var list struct{ Runs []storedRun }
		u.query(&list, "runs", "list")
		for _, r := range list.Runs {
			if want := 20 + 2400*(i+1)/r.Configuration.ScaleOut; r.Seconds != float64(want) {
				t.Errorf("%s has the run %+v, want %d s", u.name, r, want)
			}
		}
		if jobs := c.ended(u.name); len(list.Runs) != 3 || len(jobs) != 3 {
			t.Errorf("%s has the runs %+v of the jobs %+v, want three", u.name, list.Runs, jobs)
		}
	}

	records := peer.awaitCurves(3, 1, 2, 4)
	if name := regexp.MustCompile(strings.Join(accounts, "|") + `|user:|"md"|campus`).FindString(records); name != "" {
		t.Errorf("the second site received the name %s:\n%s", name, records)
	}
	peer.begin("topics show gromacs").ends(0, "uni-hpc/mpi/gromacs: 3 workloads from 1 organisation.")

	// A part of a node needs no entry in the catalog.
	users[1].script("#SBATCH -c2", statesRuntime("SLURM_CPUS_PER_TASK"))
	restarted := users[1].search("--restart --unit core " + allAtOnce)
	users[2].shortScript(wholeNodes, amdahl)
	shortened := users[2].search("--restart " + shortTrial + allAtOnce)
	users[0].begin("recommend --job md --format sbatch").ends(0, "--nodes=4 --partition=batch")
	users[0].begin("run --job md -- sbatch md.sh").ends(0, "4xbatch")
	restarted.ends(0, "version 2 begins", "Result: 4xbatch-1cpu,")
	shortened.ends(0, "Result: 4xbatch,", "efficiency of 81%", "is published")
	site.stop()
	users[0].begin("run --job md -- sbatch md.sh").ends(0)
	if jobs := c.ended(users[0].name); len(jobs) != 5 || jobs[3].nodes != 4 || jobs[4].nodes != 4 {
		t.Errorf("both production runs must have 4 nodes, with and without the daemon: %+v", jobs)
	}
}

// admit returns a system account that has only the address, the certificate and a token of this user's daemon.
func (u *slurmUser) admit(account, ca string) *slurmUser {
	c := u.slurm
	guest := &slurmUser{newHome(u.t, account), c, account, u.t.TempDir()}
	token := writeFile(u.t, guest.dir, "karasu.token", u.userToken(account))
	c.must("chmod", "a+rx", c.dir, c.dir+"/slurm.conf", ca, filepath.Dir(binary), filepath.Dir(guest.dir))
	c.must("chown", "-R", account, guest.dir)
	guest.home = ""
	guest.inside = append(c.enter(guest.dir), "setpriv", "--reuid="+account, "--regid="+c.must("id", "-g", account), "--clear-groups",
		"env", "-i", "USER="+account, "HOME="+guest.dir, "PATH="+os.Getenv("PATH"), "SLURM_CONF="+c.dir+"/slurm.conf", "SBATCH_JOB_NAME="+account,
		"KARASU_API=https://"+u.listener("serving the API"), "KARASU_TOKEN_FILE="+token, "KARASU_CA_FILE="+ca)
	u.t.Cleanup(func() { _, _ = c.output("scancel", "--user="+account) })
	return guest
}
