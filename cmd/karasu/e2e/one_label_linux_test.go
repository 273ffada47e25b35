package e2e

import (
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/cmd/karasu/internal/clitest"
	"github.com/karasu-project/karasu/node/base/machine"
)

// threadedStudy returns a study of a script that works on this machine. It computes for about as long as the runtime that it
// states, so the machine's load does not matter.
func threadedStudy(t *testing.T, job string, flags ...string) []string {
	t.Helper()
	if machine.This().Cores < 2 {
		t.Skip("needs two cores")
	}
	const script = computesBriefly + `
		echo "0.$((38 / ($1 > 1 ? 2 : 1) + 2))" >"$KARASU_RUNTIME_FILE"`
	return slices.Concat([]string{"search", "run", "--job", job, "--efficiency", "70%"}, flags, []string{"--", "sh", "-c", script, "sh", "{ranks}"})
}

// answers runs a command in a terminal in which the user types a line, and returns what it has shown.
func (o *organisation) answers(line string, args ...string) string {
	o.t.Helper()
	terminal, err := clitest.OpenTerminal(120)
	if err != nil {
		o.t.Fatal(err)
	}
	cmd := exec.CommandContext(o.t.Context(), o.program, args...)
	cmd.Env = append(os.Environ(), "KARASU_HOME="+o.home)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = terminal.File, terminal.File, terminal.File
	typeErr, runErr := terminal.Type(line+"\n"), cmd.Run()
	shown, err := terminal.Close()
	if typeErr != nil || runErr != nil || err != nil {
		o.t.Fatalf("karasu %s: %v, %v, %v\n%s", strings.Join(args, " "), typeErr, runErr, err, shown)
	}
	return overwritten.ReplaceAllString(shown, "")
}

func TestTwoHomesShareAStudyInSevenCommands(t *testing.T) {
	if testing.Short() {
		t.Skip("starts daemons")
	}
	t.Parallel()
	study := threadedStudy(t, "pack", "--algorithm", "xz")
	acme, globex := newHome(t, "acme"), newHome(t, "globex")
	address := "/ip4/" + strings.Replace(freeAddress(t), ":", "/tcp/", 1)
	globex.must("init", "--org", "globex", "--local", "--listen", "/ip4/127.0.0.1/tcp/0") // join would create the home, but not confine it to loopback

	acme.must("init", "--org", "acme", "--local", "--listen", address)
	acme.start()
	first := acme.answers("y", study...)
	invitation := regexp.MustCompile(`karasu1_\S+`).FindString(acme.must("invite", "globex", "--circle", "research", "--address", address))
	globex.must("join", invitation, "--yes")
	globex.start()
	second := globex.answers("y", study...)

	asksAfterPreview := regexp.MustCompile(`(?s)Result: \d+ cores.*run_summary.*karasu.local/openmp/xz.*Publish this\? \[y/N\].*Approved 1 job`)
	if !asksAfterPreview.MatchString(first) || !asksAfterPreview.MatchString(second) {
		t.Fatalf("want a result, a preview and a question in:\n%s\n%s", first, second)
	}
	if !regexp.MustCompile(`(?m)^ +acme: \d+ cores at \d\d% \(sizes 1 to \d+\)$`).MatchString(second) {
		t.Errorf("the second study lacks the first one's curve:\n%s", second)
	}
	acme.eventually("a new job's answer has the partner's curve", func() bool {
		return strings.Contains(acme.must("recommend", "--algorithm", "xz", "--efficiency", "70%"), "  globex: ")
	})
}

// That release kept a study private that named only its program.
func TestReleasedStudyWithOneLabelStaysPrivateUntilItIsApproved(t *testing.T) {
	withKeptRelease(t, "0.15.0", func(t *testing.T, r release, o *organisation) {
		const program = `BEGIN { print 60 + 1200 / ARGV[1] > ENVIRON["KARASU_RUNTIME_FILE"] }`
		study := []string{"search", "run", "--job", "pack", "--efficiency", "70%", "--algorithm", "xz", "--nodes", "1,2", "--", "awk", program, "{ranks}"}
		isPublished := func() bool {
			o.must("share", "publish")
			return strings.Contains(o.must("records", "list"), "/xz")
		}
		usedBy(r, func() {
			o.configure("released", "")
			o.start()
			o.must(study...)
			o.must("share", "approve", "--future", "--yes")
		}, o)
		o.start()
		if isPublished() {
			t.Fatal("the upgrade has published the study")
		}
		if o.must(study...); isPublished() {
			t.Fatal("repeating the command has published trials whose machine is unknown")
		}
		if out := o.must(threadedStudy(t, "pack", "--algorithm", "xz", "--nodes", "1,2", "--restart")...); isPublished() || !strings.Contains(out, "karasu share approve --job pack") {
			t.Fatalf("measuring it again has published the study, or does not say how to:\n%s", out)
		}
		if out := o.must("share", "approve", "--job", "pack", "--yes"); !isPublished() {
			t.Errorf("the approval has not published the study:\n%s", out)
		}
	})
}
