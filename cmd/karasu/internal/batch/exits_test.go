package batch

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/karasu-project/karasu/node/wrapper"
)

// site is a user's home, which is @ in all texts. The job's folder is @/case.
type site string

func newSite(t testing.TB, files map[string]string) site {
	t.Helper()
	root, err := filepath.EvalSymlinks(t.TempDir())
	must(t, err)
	s := site(root)
	s.write(t, map[string]string{"case/in/a.dat": "1", "run/checkpoint-9/model": "1", "old/md.xtc": "1", "bin/solver": "#!/bin/sh\n"})
	s.write(t, files)
	must(t, os.Symlink("case", s.fill("@/alias")))
	return s
}

func (s site) fill(text string) string { return strings.ReplaceAll(text, "@", string(s)) }

func (s site) write(t testing.TB, files map[string]string) {
	t.Helper()
	for name, text := range files {
		path := filepath.Join(string(s), name)
		must(t, os.MkdirAll(filepath.Dir(path), 0o700))
		must(t, os.WriteFile(path, []byte(s.fill(text)), 0o700))
	}
}

func (s site) getenv(name string) string {
	return s.fill(map[string]string{"HOME": "@", "CASE": "@/case", "PWD": "@/case", "OLD": "@/old", "EBROOTGROMACS": "/opt/gromacs", "N": "4"}[name])
}

func (s site) job(body string, arguments ...string) *Job {
	return Read(wrapper.BatchScript{Name: "job.sh", Text: s.fill("#!/bin/bash\n" + body + "\n"), Arguments: arguments}, s.fill("@/case"), s.getenv)
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func allCopied(string) bool { return true }

func TestExitsOfTheScript(t *testing.T) {
	s := newSite(t, nil)
	for line, leadsOutside := range map[string]bool{
		"cd @/old":                                true,
		"cp md.log ..":                            true,
		"echo x >../shared/state":                 true,
		"rsync -a . ~/results":                    true,
		"cd":                                      true,
		`cd "$SCRATCH/run"`:                       true,
		"cp * ${OLD}":                             true,
		"OUT=/only-on-nodes/out":                  true,
		"export OUTPUT_PATH=@/old":                true,
		"solver -o@/old":                          true,
		"module load gromacs; cd @/old":           true,
		"cd @/case/../old":                        true,
		"cd @/case2":                              true,
		"rm @/old/md.xtc":                         true,
		"@/bin/solver >@/new":                     true,
		"# cd @/old":                              false,
		"#SBATCH --output=@/old/out":              false,
		"cd $SLURM_SUBMIT_DIR":                    false,
		"source /apps/gromacs/bin/GMXRC":          false,
		"export PATH=$HOME/bin:$PATH":             false,
		"module load gromacs/2024.1":              false,
		"$EBROOTGROMACS/bin/gmx mdrun >/dev/null": false,
		"echo $((N / 2)) wait... $PWD/out":        false,
		"WORKDIR=run; mkdir $WORKDIR":             false,
		"cp out.dat /dev/shm/out.dat":             true,
		"echo failed >/dev/stderr":                false,
		"/usr/bin/time srun ./solver in/a.dat":    false,
		"srun @/bin/solver; ~/bin/solver":         false,
		"PATH=/usr/bin:/bin; ls":                  false,
		"CORPUS_PATH=@/old\nwc $CORPUS_PATH":      true,
		"export ENERGY_PATH=@/old/md.xtc":         true,
		"export LD_LIBRARY_PATH=@/old":            false,
		"../bin/solver":                           false,
		"cd @/case; cd $CASE/in; cd ~/alias":      false,
	} {
		if got := s.job(line).Exits(allCopied).Asked; len(got) > 0 != leadsOutside {
			t.Errorf("%s: got %q", line, got)
		}
	}
	if got := s.job("", "-n", s.fill("@/old")).Exits(allCopied).Asked; !slices.Equal(got, []string{s.fill("argument: @/old")}) {
		t.Errorf("got %q for arguments", got)
	}
}

func TestExitsOfNamedFiles(t *testing.T) {
	for _, c := range []struct {
		file, text string
		want       risk
	}{
		{"case/settings.json", `{"output_dir": "@/old"}`, asked},
		{"case/settings.json", "\uFEFF{\r\n\"output_dir\": \"~/old\"\r\n}\r\n", asked},
		{"case/settings.json", `{"where": "@/run"}`, asked},
		{"case/settings.json", "energy_file = @/old/md.xtc", asked},
		{"case/settings.json", "energy_file = @/old/new.dat", harmless},
		{"case/settings.json", strings.Repeat("in/a.dat\n", 2*maxLookUps) + "energy_file = @/old/md.xtc", asked},
		{"case/settings.json", `{"output_dir": "../old"}`, asked},
		{"case/settings.json", `{"output_prefix": "@/old/md"}`, asked},
		{"case/settings.json", `{"output_dir": "@/new"}`, asked},
		{"case/settings.json", `{"output_dir": "out", "corpus": "@/old"}`, asked},
		{"case/settings.json", `{"model_name_or_path": "@/run"}`, asked},
		{"case/settings.json", `{"output_dir": "@/case/in", "url": "https://example.org/tmp"}`, harmless},
		{"case/conf/base.yaml", "checkpoint:\n  every: 5\n  dir: @/old/${name}", asked},
		{"case/lib/paths.py", `parser.add_argument("--save", type=str, default="@/old")`, asked},
		{"case/lib/paths.py", `out = base + "/weights"`, harmless},
		{"case/unused.json", `{"output_dir": "@/old"}`, harmless},
		{"case/in/next.sh", "cd $OLD", asked},
		{"bin/solver", "#!/bin/sh\ncd ~/case", refused},
		{"bin/solver", "#!/bin/sh\ncd $CASE", refused},
		{"bin/solver", "#!/bin/sh\nD=@/case/in\ncd $D", refused},
		{"case/conf/base.yaml", "output_dir: ${oc.env:HOME}/old", asked},
		{"case/conf/base.yaml", "output_dir: ${oc.env:OLD,/nowhere}", asked},
		{"case/conf/base.yaml", "output_dir: ${env:HOME}/old", asked},
		{"case/conf/base.yaml", "output: ~", harmless},
		{"case/lib/paths.py", `sys.path.append("@/run")`, asked},
		{"case/settings.json", strings.Repeat("@/old/md.xtc\n", 2*maxLookUps) + "output: @/old", asked},
		{"bin/solver", "#!/bin/sh\ncat @/case/in/a.dat", asked},
	} {
		s := newSite(t, map[string]string{"case/train.py": "from lib.paths import out\nopen('settings.json')", c.file: c.text})
		got := s.job("python train.py --config-name base\n@/bin/solver\ncd in\nsh next.sh").Exits(allCopied)
		for r, lines := range map[risk][]string{asked: got.Asked, refused: got.Refused} {
			if r >= c.want && len(lines) > 0 != (r == c.want) {
				t.Errorf("%s with %s: got %+v", c.file, c.text, got)
			}
		}
	}
}

func TestEverySpellingOfTheFolderLeadsIntoTheCopy(t *testing.T) {
	s := newSite(t, nil)
	job := s.job("BASE=@\nNAME=case")
	rapid.Check(t, func(t *rapid.T) {
		draw := func(label string, texts ...string) string { return s.fill(rapid.SampledFrom(texts).Draw(t, label)) }
		before := draw("before", "", "cd ", "--out=", `"dir": "`, "x >", "a:", "'")
		folder := draw("parent", "@", "~", "$HOME", "${BASE}", "@/old/..", "@/.") + draw("name", "/case", "/alias", "/${NAME}")
		after := draw("after", "", "/", "/in/new", "/$UNKNOWN", `"`, "; ls", "\r\n")
		if got := job.Redirect(before+folder+after, "/copy"); got != before+"/copy"+after {
			t.Errorf("got %q", got)
		}
		neighbour := before + folder + draw("suffix", "2", ".old", "-b") + after
		if got := job.Redirect(neighbour, "/copy"); got != neighbour {
			t.Errorf("%q became %q", neighbour, got)
		}
	})
}

// A login shell may set an inherited variable again, so it is not enough to change its value.
func TestInheritedVariablesAreReplaced(t *testing.T) {
	s := newSite(t, nil)
	if got := s.job("OWN=@/case").Redirect(`cd $CASE/in "${CASE}" $OWN`, "/copy"); got != `cd /copy/in "/copy" $OWN` {
		t.Errorf("got %s", got)
	}
	if got := Read(wrapper.BatchScript{}, string(s), s.getenv).Redirect("a: ~\nb: ~/out", "/copy"); got != "a: ~\nb: /copy/out" {
		t.Errorf("got %q for a job in the home folder", got)
	}
}

func TestAFolderWithASpaceKeepsItsQuoting(t *testing.T) {
	s := newSite(t, map[string]string{"my case/state": ""})
	job := Read(wrapper.BatchScript{}, s.fill("@/my case"), s.getenv)
	for text, want := range map[string]string{`cd "@/my case/in"`: `cd "/a b/in"`, `cd ~/my\ case`: `cd /a\ b`, `cd "$HOME"/my\ case/in`: `cd "/a b"/in`} {
		if got := job.Redirect(s.fill(text), "/a b"); got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}

func TestAVariableOfOmegaConfLeadsIntoTheCopy(t *testing.T) {
	if got := newSite(t, nil).job("").Redirect("dir: ${oc.env:HOME}/case/ckpt", "/copy"); got != "dir: /copy/ckpt" {
		t.Errorf("got %q", got)
	}
}

func TestTheQuestionShowsEachPathWhole(t *testing.T) {
	long := strings.Repeat("--rate 1 ", 30) + "--output @/old --save @/run"
	s := newSite(t, map[string]string{"case/next.sh": "train " + long})
	asked := s.job("sh next.sh "+long, s.fill(long)).Exits(allCopied).Asked
	for _, path := range []string{"@/old", "@/run"} {
		if strings.Count(strings.Join(asked, "\n"), s.fill(path)) != 3 {
			t.Errorf("the script, its argument and next.sh name %s: %q", path, asked)
		}
	}
}
