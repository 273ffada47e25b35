package labels

import (
	"cmp"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/lazyregexp"
)

const (
	separators = "-."
	mpi        = "mpi"
	// toolchains are the compilers, libraries and build options with which a toolchain's name starts.
	toolchains = "aocc|clang|cpu|cray|cuda|foss|fosscuda|gcc|gfbf|gnu|gompi|gpu|hip|iimpi|impi|intel|intelmpi|mpi|mpich|nvhpc|omp|oneapi|openmpi|plumed|rocm"
)

// A number after the name of a library, or of a framework or program that package model knows, is a version.
// After any other name it may tell programs apart, as in resnet-50, llama-3.1 and mobilenet-v2.
var (
	libraries = setOf("catboost lightgbm xgboost")

	shortVersion = lazyregexp.New(`^v?\d[\d.-]*$`)
	// fullVersion has three parts, which no model or query has in its name.
	fullVersion = lazyregexp.New(`-v?\d+\.\d+\.\d+$`)
	// module is the name of an environment module: a program, a version such as 2021.3, 3.0b6 or 2aug2023, and
	// perhaps a toolchain. Any other word may name another program, as in wrf-4.5-chem.
	module = lazyregexp.New(`^(.+?)-v?\d[a-z\d.]*(?:-\d[\d.]*)*(?:-(?:` + toolchains + `)(?:[-.\d].*)?)?$`)
)

func setOf(names string) map[string]bool {
	set := map[string]bool{}
	for name := range strings.FieldsSeq(names) {
		set[name] = true
	}
	return set
}

// normalise returns one label for all built-in spellings of a program. It is idempotent.
func normalise(l Label) Label {
	framework := normalFramework(l.Framework)
	algorithm := normalAlgorithm(l.Algorithm, framework)
	if model.FrameworkNamed(framework).Scheduler { // it starts any kind of program
		framework = cmp.Or(model.FrameworkOfProgram(algorithm).Name, framework)
	}
	return Label{framework, algorithm}
}

func normalFramework(spelled string) string {
	name := withoutVersion(withoutSeparators(spelled), func(name string) bool { return model.FrameworkNamed(name).Known() })
	return cmp.Or(model.FrameworkNamed(name).Name, name)
}

func normalAlgorithm(spelled, framework string) string {
	name, previous := spelled, ""
	for name != previous { // each step only shortens the name
		previous = name
		name = withoutFramework(name, framework)
		name = withoutBuild(name)
		name = withoutFullVersion(name)
		name = withoutSeparators(name)
		name = withoutVersion(name, isKnownProgram)
	}
	// The models trust a class less than a program, so no spelling may turn one into the other.
	if model.IsFallbackAlgorithm(spelled) || model.IsFallbackAlgorithm(name) {
		return spelled
	}
	return name
}

// withoutFramework removes a first word that repeats the framework, as in spark-kmeans.
func withoutFramework(algorithm, framework string) string {
	first, rest, _ := strings.Cut(algorithm, "-")
	if startsWithLetter := rest != "" && rest[0] >= 'a'; startsWithLetter && normalFramework(first) == framework {
		return rest
	}
	return algorithm
}

// NormalFramework returns one name for all built-in spellings of a label's framework. No alias changes it.
func (l Label) NormalFramework() string { return normalFramework(l.Framework) }

// NormalAlgorithm returns one name for all built-in spellings of a label's algorithm. No alias changes it.
func (l Label) NormalAlgorithm() string { return normalise(l).Algorithm }

// NamesKnownProgram reports whether a label's algorithm is a well-known program, library or framework, in any spelling.
func (l Label) NamesKnownProgram() bool {
	name := l.NormalAlgorithm()
	return isKnownProgram(name) || model.FrameworkNamed(name).Known()
}

func isKnownProgram(name string) bool {
	return model.FrameworkOfProgram(name).Known() || libraries[name]
}

// withoutBuild removes the version and the toolchain from the module of a known program.
func withoutBuild(algorithm string) string {
	if parts := module.FindStringSubmatch(algorithm); parts != nil && isKnownProgram(withoutSeparators(parts[1])) {
		return parts[1]
	}
	return algorithm
}

func withoutFullVersion(algorithm string) string {
	if at := fullVersion.FindStringIndex(algorithm); at != nil && at[0] > 0 {
		return algorithm[:at[0]]
	}
	return algorithm
}

// withoutSeparators keeps a separator only between digits, where it tells q1-1 from q11.
func withoutSeparators(name string) string {
	if strings.Trim(name, separators) == "" {
		return name
	}
	var out []byte
	for i := range len(name) {
		isSeparator := strings.IndexByte(separators, name[i]) >= 0
		followsDigit := len(out) > 0 && startsWithDigit(string(out[len(out)-1:]))
		if !isSeparator || followsDigit && startsWithDigit(strings.TrimLeft(name[i:], separators)) {
			out = append(out, name[i])
		}
	}
	return string(out)
}

func startsWithDigit(s string) bool { return s != "" && s[0] >= '0' && s[0] <= '9' }

// withoutVersion removes a version that follows a known name.
func withoutVersion(name string, isKnown func(string) bool) string {
	for end := 1; end < len(name); end++ {
		stem, rest := name[:end], name[end:]
		splitsNumber := startsWithDigit(stem[end-1:]) && startsWithDigit(rest)
		if isKnown(stem) && !splitsNumber && shortVersion.MatchString(strings.TrimLeft(rest, separators)) {
			return stem
		}
	}
	return name
}
