package terminal

import (
	"os/exec"
	"runtime"
	"testing"
)

func TestShellWord(t *testing.T) {
	for _, tt := range []struct{ name, want string }{
		{"nightly-pagerank", "nightly-pagerank"},
		{"c++/50%", "c++/50%"},
		{"", "''"},
		{"it's here", `'it'\''s here'`},
		{"a\\b", `'a\b'`},
		{"a\u200db", "'a\u200db'"},
		{"caf\u00e9", "'caf\u00e9'"},
		{"\ufffd", "'\ufffd'"},
		{"a\nb", `$'a\u000ab'`},
		{"a\u202e'\\b\U000e0041", `$'a\u202e\'\\b\U000e0041'`},
		{"a\xff\ufffd", "$'a\\xff\ufffd'"},
	} {
		if got := ShellWord(tt.name); got != tt.want {
			t.Errorf("%q: %s, want %s", tt.name, got, tt.want)
		}
	}
}

// FuzzShellWord: a shell reads the name again, whatever it is.
func FuzzShellWord(f *testing.F) {
	bash, err := exec.LookPath("bash")
	if err != nil || runtime.GOOS == "darwin" {
		f.Skip("no bash that knows \\u")
	}
	for _, name := range []string{"", "a b", "it's", "$HOME`id`", "a\u202eb\\", "x\xffy'", "\x01\x7f"} {
		f.Add(name)
	}
	f.Fuzz(func(t *testing.T, name string) {
		for i := range name {
			if name[i] == 0 {
				t.Skip("no shell takes a zero")
			}
		}
		cmd := exec.CommandContext(t.Context(), bash, "-c", "printf %s "+ShellWord(name))
		cmd.Env = []string{"LC_ALL=C.UTF-8"}
		out, err := cmd.Output()
		if err != nil || string(out) != name {
			t.Errorf("%q came back as %q: %v", name, out, err)
		}
	})
}
