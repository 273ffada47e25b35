package e2e

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

const (
	manualRoot = "../../.."
	tutorial   = "docs/getting-started.md"
)

// untilTestTimeout is for commands whose time depends on the machine, such as the demo. It ends shortly
// before go test's own limit, so that a command that hangs is stopped and its output is shown.
func untilTestTimeout(t *testing.T) context.Context {
	deadline, limited := t.Deadline()
	if !limited {
		return t.Context()
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Until(deadline)*9/10)
	t.Cleanup(cancel)
	return ctx
}

// example is an sh or console block of the manual.
type example struct {
	commands string
	// shown are the lines of output in a console block, in which "..." stands for any text.
	shown     []string
	isConsole bool
}

func readPage(t *testing.T, page string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(manualRoot, page))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func examplesOf(text string) (all []example) {
	block := regexp.MustCompile("(?ms)^```(sh|console)\n(.*?)^```")
	built := strings.NewReplacer("go run -trimpath ./cmd/karasu", "karasu", "go install -trimpath ./cmd/karasu", ":") // by TestMain
	for _, b := range block.FindAllStringSubmatch(text, -1) {
		e := example{isConsole: b[1] == "console"}
		for line := range strings.Lines(b[2]) {
			command, hasPrompt := strings.CutPrefix(line, "$ ")
			isContinued := strings.HasSuffix(e.commands, "\\\n")
			if hasPrompt || isContinued || !e.isConsole {
				e.commands += built.Replace(command)
			} else if strings.TrimSpace(line) != "..." {
				e.shown = append(e.shown, strings.TrimSuffix(line, "\n"))
			}
		}
		all = append(all, e)
	}
	return all
}

// display provides the file to which an example writes. Once the session has ended, read returns the text.
type display func(t *testing.T) (path string, read func() string)

// inFile is the [display] that a script has.
func inFile(t *testing.T) (path string, read func() string) {
	path = filepath.Join(t.TempDir(), "output")
	return path, func() string {
		text, _ := os.ReadFile(path) // it is missing if an earlier example failed
		return string(text)
	}
}

// session is a shell script that runs examples as one user, and checks their output.
type session struct {
	script   strings.Builder
	examples []example
	// terminal is nil if the examples write to files.
	terminal display
	// outputs has the text of each example after run.
	outputs []string
}

func (s *session) add(e example) {
	fmt.Fprintf(&s.script, "{\n%s} >\"$OUTPUT_%d\" 2>&1 || exit 1\n", e.commands, len(s.examples))
	s.examples = append(s.examples, e)
}

// sessionOf returns the session of a page's sh and console blocks.
func sessionOf(t *testing.T, page string) *session {
	t.Helper()
	s := &session{}
	for _, e := range examplesOf(readPage(t, page)) {
		s.add(e)
	}
	if !slices.ContainsFunc(s.examples, func(e example) bool { return len(e.shown) > 0 }) {
		t.Fatal("the page shows no output")
	}
	return s
}

// run runs the script in the repository, and returns the user's home directory.
func (s *session) run(t *testing.T) (home string) {
	t.Helper()
	home = newHome(t, "manual").home
	if err := os.MkdirAll(home, 0o700); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { stopPersonalDaemons(home) })
	const stopJobs = "trap 'for job in $(jobs -p); do kill $job || true; done; wait' EXIT\n"
	shell := exec.CommandContext(untilTestTimeout(t), "bash", "-ec", stopJobs+s.script.String())
	shell.Dir = manualRoot
	shell.Env = []string{"HOME=" + home, "TMPDIR=" + filepath.Dir(home), "PATH=" + filepath.Dir(binary) + ":" + os.Getenv("PATH")}
	shell.Cancel = func() error { return shell.Process.Signal(syscall.SIGTERM) }
	shell.WaitDelay = waitLimit
	open := inFile
	if s.terminal != nil {
		open = s.terminal
	}
	var readers []func() string
	for i := range s.examples {
		path, read := open(t)
		shell.Env, readers = append(shell.Env, fmt.Sprintf("OUTPUT_%d=%s", i, path)), append(readers, read)
	}
	out, err := shell.CombinedOutput()
	for _, read := range readers {
		s.outputs = append(s.outputs, read())
	}
	if err != nil {
		t.Fatalf("%v\n%s%s", err, strings.Join(s.outputs, ""), out)
	}
	for i, e := range s.examples {
		if line, found := firstMissing(e.shown, s.outputs[i], s.terminal != nil); found {
			t.Errorf("%sdoes not print %q at that place:\n%s", e.commands, line, s.outputs[i])
		}
	}
	return home
}

// varying matches what differs between runs: peer IDs, hashes, and the dates and times of today.
var varying = regexp.MustCompile(`12D3KooW\w+|\b[0-9a-f]{8}(?:[0-9a-f]{24})?\b|\d{4}-\d\d-\d\d \d\d:\d\d(?::\d\d)? UTC`)

// firstMissing returns the first shown line that the output does not have after the earlier ones. In a
// terminal, the line may be wrapped.
func firstMissing(shown []string, output string, mayWrap bool) (line string, found bool) {
	for _, want := range shown {
		pattern := regexp.QuoteMeta(varying.ReplaceAllString(want, "..."))
		if mayWrap {
			pattern = wordEnd.ReplaceAllString(pattern, `$1(?: |\n *)`)
		}
		at := regexp.MustCompile("(?m)^" + strings.ReplaceAll(pattern, `\.\.\.`, ".*") + "$").FindStringIndex(output)
		if at == nil {
			return want, true
		}
		output = strings.TrimPrefix(output[at[1]:], "\n")
	}
	return "", false
}

// wordEnd matches the end of a word and the next space.
var wordEnd = regexp.MustCompile(`(\S) `)

// TestManualCommands runs the sh and console blocks of the tutorial,
// and compares the output that console blocks show.
func TestManualCommands(t *testing.T) {
	if testing.Short() {
		t.Skip("starts daemons")
	}
	t.Parallel()
	sessionOf(t, tutorial).run(t)
}

// TestGuideCommands runs the console blocks of every guide. The script testdata/guides/NAME.sh prepares
// what a guide assumes. Its line "block COMMAND" runs the next block that begins so, and "skip COMMAND" omits it.
func TestGuideCommands(t *testing.T) {
	if testing.Short() {
		t.Skip("starts daemons")
	}
	guides, err := filepath.Glob(manualRoot + "/docs/guides/*.md")
	if err != nil || len(guides) == 0 {
		t.Fatalf("no guides: %v", err)
	}
	for _, path := range guides {
		name := strings.TrimSuffix(filepath.Base(path), ".md")
		blocks := slices.DeleteFunc(examplesOf(readPage(t, "docs/guides/"+name+".md")), func(e example) bool { return !e.isConsole })
		if len(blocks) == 0 {
			continue
		}
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if s := guideSession(t, name, blocks); len(s.examples) > 0 {
				s.run(t)
			}
		})
	}
}

// guideSession fills a guide's script with its blocks, and fails if the script misses one.
func guideSession(t *testing.T, name string, blocks []example) *session {
	t.Helper()
	const folder = "cmd/karasu/e2e/testdata/guides/"
	s := &session{}
	s.script.WriteString(readPage(t, folder+"common.sh"))
	for line := range strings.Lines(readPage(t, folder+name+".sh")) {
		verb, command, _ := strings.Cut(strings.TrimSpace(line), " ")
		if verb != "block" && verb != "skip" {
			s.script.WriteString(line)
			continue
		}
		i := slices.IndexFunc(blocks, func(e example) bool { return strings.HasPrefix(e.commands, command) })
		if i < 0 {
			t.Fatalf("no further console block begins with %q", command)
		}
		if verb == "block" {
			s.add(blocks[i])
		}
		blocks = slices.Delete(blocks, i, i+1)
	}
	for _, e := range blocks {
		t.Errorf("%s%s.sh neither runs nor skips:\n%s", folder, name, e.commands)
	}
	return s
}

// stopPersonalDaemons stops the daemons of a user's own home, and of the temporary homes beside it.
func stopPersonalDaemons(userHome string) {
	temporary, _ := filepath.Glob(filepath.Join(filepath.Dir(userHome), "tmp.*", "*"))
	folders, _ := filepath.Glob(filepath.Join(filepath.Dir(userHome), "tmp.*"))
	homes := slices.DeleteFunc(append(temporary, folders...), func(path string) bool {
		_, err := os.Stat(filepath.Join(path, "config.toml"))
		return err != nil
	})
	for _, home := range append(homes, "") {
		stop := exec.Command(binary, "daemon", "--stop")
		stop.Env = []string{"HOME=" + userHome, "KARASU_HOME=" + home}
		_ = stop.Run() // not every home is a personal one
	}
}
