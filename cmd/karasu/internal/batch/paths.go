package batch

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model/lazyregexp"
)

const omegaConfPattern = `\$\{(?:oc\.)?env:(\w+)(?:,[^{}\n]*)?\}`

// word is a part of a text that may be a path, with its offset.
type word struct {
	text  string
	start int
}

func (w word) end() int { return w.start + len(w.text) }

// omegaConfVariable matches a variable of the environment as Hydra's settings name it, with or without a default.
var omegaConfVariable = lazyregexp.New(omegaConfPattern)

// wordPattern matches the usual characters of a path, variables, and the job's folder whatever its characters are.
func wordPattern(folder string) *regexp.Regexp {
	own := regexp.QuoteMeta(strings.ToValidUTF8(folder, "\uFFFD"))
	return regexp.MustCompile(`(?:` + own + `|` + omegaConfPattern + `|"\$\{?\w+\}?"|\$\{\w+\}|\$\w+|\\ |[\pL\pN_.~/+@%-])+`)
}

// beforePath matches what may be attached to the front of an absolute path, as in -o/data or file:///data.
var beforePath = lazyregexp.New(`^(-\w?|@|//+)/`)

func (j *Job) words(text string) (words []word) {
	for _, at := range j.word.FindAllStringIndex(text, -1) {
		w := word{text[at[0]:at[1]], at[0]}
		if attached := beforePath.FindStringSubmatch(w.text); attached != nil {
			w = word{w.text[len(attached[1]):], w.start + len(attached[1])}
		}
		continuesExpression := w.start > 0 && strings.IndexByte(")}]`*", text[w.start-1]) >= 0
		isAddress := strings.HasPrefix(w.text, "//")
		isOperator := w.text == "/" || w.text == "~" // or the null of YAML
		if !continuesExpression && !isAddress && !isOperator {
			words = append(words, w)
		}
	}
	return words
}

var (
	assignment = lazyregexp.New(`(?:^|[\s;])(?:([A-Za-z_]\w*)=("[^"]*"[^\s;]*|'[^']*'|[^\s;]*)|for +(\w+) +in\b)`)
	variable   = lazyregexp.New(`\$\{?(\w+)\}?`)
	unquoter   = strings.NewReplacer(`"`, "", `'`, "", `\ `, " ")
)

// computed stands for a value that is known only when the job runs.
const computed = "$()"

func (j *Job) noteAssignments(text string) {
	for _, line := range (&file{text: text}).lines() {
		for _, m := range assignment.FindAllStringSubmatch(line, -1) {
			name, value := m[1], m[2]
			if isLoop := m[3] != ""; isLoop {
				name, value = m[3], computed
			}
			if known := j.assigned[name]; len(known) < 2 && !slices.Contains(known, value) {
				j.assigned[name] = append(j.assigned[name], value)
			}
		}
	}
}

// valueOf returns what a variable has in the job, which may contain other variables.
func (j *Job) valueOf(name string) string {
	switch values := j.assigned[name]; {
	case name == "PWD", name == "OLDPWD", name == "SLURM_SUBMIT_DIR":
		return "."
	case len(values) == 1 && !strings.Contains(values[0], ":-"):
		return values[0]
	case len(values) == 0 && j.getenv(name) != "":
		return j.getenv(name)
	}
	return computed
}

// isOwnVariable reports whether a text is only a variable that the job assigns. It is judged and redirected at that assignment.
func (j *Job) isOwnVariable(text string) bool {
	return strings.Contains(text, "$") && len(j.assigned[strings.Trim(text, `"${}`)]) > 0
}

// expand replaces ~ and the variables in a word. If one is unknown, it returns what precedes that.
func (j *Job) expand(text string) (_ string, isWhole bool) {
	const maxDepth, maxPathBytes = 5, 4096 // a variable may refer to itself
	text = omegaConfVariable.ReplaceAllString(text, "$${$1}")
	for range maxDepth {
		text = unquoter.Replace(strings.ReplaceAll(text, j.folder, "\x00"))
		text = strings.ReplaceAll(text, "\x00", j.folder) // its own name may have a quote
		if text == "~" || strings.HasPrefix(text, "~/") {
			text = "$HOME" + text[1:]
		}
		if !strings.Contains(text, "$") || len(text) > maxPathBytes {
			break
		}
		text = variable.ReplaceAllStringFunc(text, func(name string) string { return j.valueOf(strings.Trim(name, "${}")) })
	}
	if unknown := strings.IndexAny(text, "$`"); unknown >= 0 {
		return text[:unknown], false
	}
	return text, true
}

// from returns the absolute path of a name in a folder.
func from(folder, name string) string {
	if filepath.IsAbs(name) {
		return filepath.Clean(name)
	}
	return filepath.Join(folder, name)
}

// resolve follows the links in an absolute path, as far as it exists.
func (j *Job) resolve(path string) string {
	if end, isCached := j.resolved[path]; isCached {
		return end
	}
	parent := filepath.Dir(path)
	if parent == path {
		return path
	}
	end, err := filepath.EvalSymlinks(path)
	if err != nil {
		end = filepath.Join(j.resolve(parent), filepath.Base(path))
	}
	j.resolved[path] = end
	return end
}

// contains reports whether a resolved path is the job's folder or lies within it.
func (j *Job) contains(path string) bool { return !filepath.IsAbs(j.nameOf(path)) }

// systemFolders mostly have programs and devices.
var systemFolders = []string{"/bin/", "/dev/", "/etc/", "/opt/", "/proc/", "/sys/", "/usr/"}

func isBelow(path string, folders ...string) bool {
	return slices.ContainsFunc(folders, func(folder string) bool { return strings.HasPrefix(path+"/", folder) })
}

// isUserPath reports whether an absolute path may hold results. In a system folder, that takes a writable file or
// folder that is neither a program nor a folder of those, or a new name in a writable folder.
func isUserPath(text string) bool {
	switch {
	case !isBelow(text, systemFolders...), isBelow(text, "/dev/shm/"):
		return strings.HasPrefix(text, "/")
	case isBelow(text, "/dev/", "/proc/", "/sys/"):
		return false
	}
	holdsPrograms := slices.Contains([]string{"bin", "sbin"}, filepath.Base(text))
	isNew := !exists(text) && isWritable(filepath.Dir(text))
	return !holdsPrograms && (isNew || isWritable(text) && CanBeHarmed(text))
}
