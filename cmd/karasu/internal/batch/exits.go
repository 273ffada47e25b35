package batch

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model/lazyregexp"
)

// Exits are the lines of a job that may lead out of a copy of its folder. Each is quoted with its place, and no path is cut.
type Exits struct {
	// Refused lines lead back into the real folder, from a file that is not copied and so cannot be redirected.
	Refused []string
	// Asked lines need the user's consent. They are those of the script itself, and those of other files that name
	// output, or existing files that the user can write.
	Asked []string
}

var (
	// loadsSoftware matches the lines that only prepare the environment.
	loadsSoftware = lazyregexp.New(`^((module|ml|source|\.|spack load|conda activate) [^;&|>]*$|(export +)?\w*(_PATH|PYTHONPATH|\bPATH)=[^;&|>]*$)`)
	// searchPath matches the variables that say where programs and libraries are.
	searchPath = lazyregexp.New(`^(export +)?(\w*(LIBRARY|PREFIX|PLUGIN|INCLUDE)_|PKG_CONFIG_|CUDA_|ROCM_|PYTHON)?PATH$`)
	// relativeExit matches the parent folder, a home folder, a cd without an argument, and a temporary folder.
	relativeExit = lazyregexp.New(`(^|[\s=<>"':/])\.\.($|[\s/"';])|(^|[\s=<>:])~|(^|[;&]\s*)cd\s*($|[;&])|\.home\(\)|\b(mktemp|mkdtemp)\b`)
	// placeVariable matches the names that sites give to their file systems, which may be set only within a job.
	placeVariable = lazyregexp.New(`^(\w*_)?(HOME|P?SCRATCH|WORK(DIR)?|PROJECT|STORE|DATA)(_\w*)?$`)
	// trialVariables have a path that is safe in a trial.
	trialVariables = []string{"PWD", "SLURM_SUBMIT_DIR", "KARASU_RUNTIME_FILE", "KARASU_ABORT_FILE", "PATH", "SHELL", "LD_LIBRARY_PATH", "PYTHONPATH"}

	// outputLabel matches the text before a path that is written, such as a setting's name or a command.
	outputLabel = lazyregexp.New(`(?i)(^|[^a-z])(out|log|dest|dump)|output|save|write|checkpoint|ckpt|snapshot|restart|result|dirpath|` +
		`(run|work|exp|experiment|model|root|train)[-_. :]*(dir|folder)|\b(cd|pushd|chdir|rm|rmtree|mv|cp|rsync|tee|mkdir|makedirs)\b|>\s*"?$|\s-o\s*$`)
	// inputLabel matches the text before a path that is probably only read.
	inputLabel = lazyregexp.New(`(?i)pretrained|sys\.path|name_or_path|(^|[^a-z])(load|read|init|input|data)`)
)

// Exits judges the job's script, arguments, variables and files. isCopied reports whether a copy has the
// file with a name that is relative to the job's folder.
func (j *Job) Exits(isCopied func(name string) bool) (found Exits) {
	script := j.files[0]
	for number, line := range script.lines() {
		if j.needsConsent(line) {
			found.Asked = append(found.Asked, script.quote(number, line))
		}
	}
	for _, argument := range j.script.Arguments {
		if j.leadsOutside(argument) {
			found.Asked = append(found.Asked, "argument: "+argument)
		}
	}
	for _, assignment := range j.script.Variables {
		if j.leadsOutside(assignment) {
			found.Asked = append(found.Asked, "variable: "+assignment)
		}
	}
	for _, f := range j.files[1:] {
		j.addExitsOf(f, j.contains(f.path) && isCopied(f.name), &found)
	}
	return found
}

// needsConsent judges a line of the script itself.
func (j *Job) needsConsent(line string) bool {
	isAsked := func(w word) bool { return j.riskOf(w, labelOf(line[:w.start]), true) == asked }
	switch {
	case onlyLoadsSoftware(line):
		return false
	case slices.ContainsFunc(j.words(line), isAsked):
		return true
	}
	return !loadsSoftware.MatchString(line) && j.leadsOutside(line)
}

// onlyLoadsSoftware tells LD_LIBRARY_PATH from ENERGY_PATH.
func onlyLoadsSoftware(line string) bool {
	name, _, isAssignment := strings.Cut(line, "=")
	setsOtherPath := isAssignment && strings.HasSuffix(name, "PATH") && !searchPath.MatchString(name)
	return loadsSoftware.MatchString(line) && !setsOtherPath
}

// leadsOutside reports whether a line has any path that could be harmed. Those that can be looked up are judged
// by what is there, and the rest of the line by how it is written.
func (j *Job) leadsOutside(line string) bool {
	for _, w := range slices.Backward(j.words(line)) {
		first, _, _ := strings.Cut(w.text, "/")
		name := strings.Trim(first, `"${}`)
		if j.isOwnVariable(first) || slices.Contains(trialVariables, name) {
			continue
		}
		path, isWhole := j.expand(w.text)
		isProgramNearby := isWhole && strings.HasPrefix(path, "../") && exists(from(j.workDir, path)) && !CanBeHarmed(from(j.workDir, path))
		if !filepath.IsAbs(path) && !isProgramNearby {
			continue
		}
		isOutside := isUserPath(path) && !j.staysInFolder(w)
		if isOutside && (!isWhole || CanBeHarmed(path)) {
			return true
		}
		line = line[:w.start] + "harmless" + line[w.end():]
	}
	for _, m := range variable.FindAllStringSubmatch(line, -1) {
		name := m[1]
		isAssigned := len(j.assigned[name]) > 0 // the line that assigns it is judged by itself
		isPlace := isUserPath(j.getenv(name)) || placeVariable.MatchString(name) && !isAssigned
		if isPlace && !slices.Contains(trialVariables, name) {
			return true
		}
	}
	return relativeExit.MatchString(line)
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// staysInFolder reports whether a word is an absolute path into the job's folder that does not leave it again.
func (j *Job) staysInFolder(w word) bool {
	prefix, within := j.ownPrefix(w.text)
	return prefix != "" && filepath.IsLocal(within+w.text[len(prefix):])
}

// risk is the list of [Exits] to which a path belongs, in ascending order.
type risk int

const (
	harmless risk = iota
	asked
	refused
)

func (j *Job) addExitsOf(f *file, isRedirected bool, found *Exits) {
	lists := map[risk]*[]string{asked: &found.Asked, refused: &found.Refused}
	section, lookUps, needsConsent := "", 0, false
	for number, line := range f.lines() {
		if f.isShell && onlyLoadsSoftware(line) {
			continue
		}
		worst, paths := harmless, []string(nil)
		for _, w := range j.words(line) {
			label := labelOf(line[:w.start])
			if !strings.ContainsAny(w.text, "/$") {
				continue
			}
			// A long list of files needs consent as a whole, so only its output is still shown.
			lookUps++
			if lookUps > maxLookUps && needsConsent && !outputLabel.MatchString(label) {
				continue
			}
			if r := j.riskOf(w, section+" "+label, isRedirected); r != harmless {
				worst, needsConsent = max(worst, r), true
				paths = append(paths, "..."+label+w.text)
			}
		}
		shown := line
		if isLong := Clip(line) != line; isLong { // it may be a whole JSON document
			shown = strings.Join(paths, " ")
		}
		if worst != harmless {
			*lists[worst] = append(*lists[worst], f.quote(number, shown))
		}
		if sectionHeading.MatchString(line) {
			section = line
		}
	}
}

// sectionHeading matches that of YAML, JSON or TOML. It says what a plain "dir" below it is for.
var sectionHeading = lazyregexp.New(`^("?[\w.-]+"?: *\{?|\[[\w.-]+\])$`)

// labelOf returns the part of the text before a path that is about this path. A line may have many settings.
func labelOf(before string) string {
	const maxLabelBytes = 80
	before = before[max(0, len(before)-maxLabelBytes):]
	if isArgument := strings.Contains(before, "("); isArgument {
		return before
	}
	return before[max(0, strings.LastIndexAny(before, ",;"), strings.LastIndex(before, " --")):]
}

// riskOf judges a word by what is at its path. A label cannot show that a file is only read, so it only adds to the risk.
func (j *Job) riskOf(w word, label string, isRedirected bool) risk {
	path, _ := j.expand(w.text)
	if j.staysInFolder(w) {
		prefix, _ := j.ownPrefix(w.text)
		isFolder := exists(path + "/.")
		switch {
		case isRedirected, j.isOwnVariable(prefix):
			return harmless
		case isFolder && !inputLabel.MatchString(label), outputLabel.MatchString(label):
			return refused
		case len(filesAt(from(j.workDir, path))) > 0:
			return asked
		}
		return harmless
	}
	if !filepath.IsAbs(path) && !strings.HasPrefix(path, "../") {
		return harmless
	}
	path = from(j.workDir, path)
	// In a program, a text such as "/train" is more often the end of a path than a file system of the compute nodes.
	if !isUserPath(path) || isUnmounted(path) || !CanBeHarmed(path) {
		return harmless
	}
	if len(filesAt(path)) > 0 || outputLabel.MatchString(label) {
		return asked
	}
	return harmless
}
