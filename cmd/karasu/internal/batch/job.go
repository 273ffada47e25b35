// Package batch reads a batch script, and the text files that it names, before the job's first trial. It finds the
// paths through which a trial could change real files, and the numbers that keep the job from using another size.
//
// It runs nothing, and reads shell scripts, programs and settings alike as lines of words. It therefore proves
// nothing: a path or a size that the job computes is not found.
package batch

import (
	"bytes"
	"fmt"
	"iter"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/node/wrapper"
)

// maxFiles and maxFileBytes bound the files that are read. Settings and programs are far smaller.
const maxFiles, maxFileBytes = 200, 1 << 20

// maxLookUps bounds the paths of one file that are followed or shown. One with more is a list of inputs.
const maxLookUps = 500

// Job is a batch script with the files that it names. It is not safe for concurrent use.
type Job struct {
	// Unread is the first text file that was not read because the job names too many, or "".
	Unread string

	script wrapper.BatchScript
	// folder is that from which the job is submitted, and workDir that in which it starts. Neither contains a link.
	folder, workDir string
	getenv          func(string) string
	// files begin with the script itself.
	files []*file
	// assigned has the first two values that the job's shell scripts give to a variable.
	assigned map[string][]string
	// word matches a text that may be a path.
	word *regexp.Regexp
	// resolved caches [Job.resolve].
	resolved map[string]string
}

// file is a text file of a job.
type file struct {
	// path is absolute, and name is how the user would write it.
	path, name string
	text       string
	isShell    bool
	// commands is [commandsIn] the text, and lineStarts has the offset of each line.
	commands   string
	lineStarts []int
}

// Read reads the job of a script that is submitted from a folder, whose path must be absolute.
func Read(script wrapper.BatchScript, folder string, getenv func(string) string) *Job {
	j := &Job{script: script, getenv: getenv, assigned: map[string][]string{}, resolved: map[string]string{}}
	j.folder = j.resolve(folder)
	j.workDir = j.resolve(from(j.folder, script.WorkDir))
	j.word = wordPattern(j.folder)
	j.noteAssignments(strings.Join(script.Variables, "\n"))
	own := &file{name: script.Name, text: script.Text, isShell: true}
	if script.Path != "" {
		own.path = j.resolve(from(j.folder, script.Path))
		own.name = j.nameOf(own.path)
	}
	j.add(own)
	j.addNamedIn(strings.Join(slices.Concat(script.Arguments, script.Variables), " "), []string{j.workDir})
	for i := 0; i < len(j.files); i++ { // the list grows meanwhile
		j.follow(j.files[i])
	}
	return j
}

func (j *Job) add(f *file) {
	f.commands = commandsIn(f.text)
	offset := 0
	for line := range strings.SplitSeq(f.text, "\n") {
		f.lineStarts = append(f.lineStarts, offset)
		offset += len(line) + 1
	}
	j.files = append(j.files, f)
	if f.isShell {
		j.noteAssignments(f.text)
	}
}

var (
	changesFolder = lazyregexp.New(`\b(?:cd|pushd) +([^\s;&|)]+)`)
	// namesModule matches a Python module or a Hydra configuration, which are named without their extensions.
	namesModule = lazyregexp.New(`(?:^from|^import|\s-m|config[-_]name)[ ="']+([\w.-]+)`)
	// notSettings matches logs, which only quote paths, and the files that prepare a shell or an environment.
	notSettings = lazyregexp.New(`\.(log|out|err|xvg|md|csv|tsv|jsonl)$|/(log(\.\w*Foam|\.lammps)?|\.\w*(rc|profile)|activate|conda\.sh)$`)
	shellHeader = lazyregexp.New(`^#!.*\b(ba|da|k|z)?sh\b`)
)

// follow adds the files that one names. A relative name may start from a folder that the job has entered so far.
func (j *Job) follow(f *file) {
	bases := slices.Compact([]string{j.workDir, j.folder, from(j.folder, filepath.Dir(f.path))})
	lookUps := 0
	for _, line := range f.lines() {
		if entered := changesFolder.FindStringSubmatch(line); entered != nil && f.isShell {
			path, _ := j.expand(entered[1])
			bases = withFolder(bases, from(j.workDir, path))
		}
		if module := namesModule.FindStringSubmatch(line); module != nil {
			name := strings.ReplaceAll(strings.TrimLeft(module[1], "."), ".", "/")
			j.addNamedIn(fmt.Sprintf("%[1]s.py %[1]s.yaml conf/%[1]s.yaml configs/%[1]s.yaml", name), bases)
		}
		for _, w := range j.words(line) {
			// In other files, most words are numbers or identifiers, and each look-up burdens a shared file system.
			isCode := filepath.Ext(f.path) == ".py" && (w.start == 0 || !strings.ContainsAny(line[w.start-1:w.start], `"'`))
			if f.isShell || !isCode && lookUps < maxLookUps && looksLikeFile.MatchString(w.text) {
				lookUps++
				j.addNamedIn(w.text, bases)
			}
		}
	}
}

// withFolder adds a folder to those in which names are looked up. A sweep may enter thousands, so
// only the first and the latest ones are kept.
func withFolder(bases []string, folder string) []string {
	const first, latest = 8, 8
	if slices.Contains(bases, folder) {
		return bases
	}
	if len(bases) == first+latest {
		bases = slices.Delete(bases, first, first+1)
	}
	return append(bases, folder)
}

var looksLikeFile = lazyregexp.New(`/|\w\.[A-Za-z]`)

func (j *Job) addNamedIn(text string, bases []string) {
	for _, w := range j.words(text) {
		name, _ := j.expand(w.text)
		for _, base := range bases {
			j.addFile(j.resolve(from(base, name)))
		}
	}
}

func (j *Job) addFile(path string) {
	isKnown := slices.ContainsFunc(j.files, func(f *file) bool { return f.path == path })
	if isKnown || j.Unread != "" || notSettings.MatchString(path) {
		return
	}
	if isUsersOwn := j.contains(path) || filepath.IsAbs(path) && !isBelow(path, systemFolders...) && isWritable(path); !isUsersOwn {
		return
	}
	switch text, isText := readText(path); {
	case !isText:
	case len(j.files) >= maxFiles:
		j.Unread = j.nameOf(path)
	default:
		j.add(&file{path: path, name: j.nameOf(path), text: text, isShell: filepath.Ext(path) == ".sh" || shellHeader.MatchString(text)})
	}
}

var containerRuntime = lazyregexp.New(`\b(apptainer|singularity|shifter|enroot|ch-run|sarus|podman)\b|--container|\.sif\b`)

// UsesContainer reports whether the job's scripts or their directives name a container runtime.
func (j *Job) UsesContainer() bool {
	return slices.ContainsFunc(j.files, func(f *file) bool { return f.isShell && containerRuntime.MatchString(f.text) })
}

// readText returns the content of a small text file.
func readText(path string) (_ string, isText bool) {
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() || info.Size() > maxFileBytes {
		return "", false
	}
	content, err := os.ReadFile(path)
	return string(content), err == nil && bytes.IndexByte(content, 0) < 0
}

// nameOf returns a path within the job's folder relative to that, and any other as it is.
func (j *Job) nameOf(path string) string {
	if name, err := filepath.Rel(j.folder, path); err == nil && filepath.IsLocal(name) {
		return name
	}
	return path
}

// lines yields the number and the trimmed text of each line that is neither empty nor a comment.
func (f *file) lines() iter.Seq2[int, string] {
	return func(yield func(int, string) bool) {
		for i, line := range strings.Split(f.text, "\n") {
			line = strings.TrimSpace(line)
			if line != "" && line[0] != '#' && !yield(i+1, line) {
				return
			}
		}
	}
}

// lineAt returns the number and the offset of the line that contains an offset.
func (f *file) lineAt(offset int) (number, start int) {
	number, _ = slices.BinarySearch(f.lineStarts, offset+1)
	return number, f.lineStarts[number-1]
}

func (f *file) line(number int) string {
	line, _, _ := strings.Cut(f.text[f.lineStarts[number-1]:], "\n")
	return line
}

// quote shows a line with its place.
func (f *file) quote(number int, line string) string {
	return fmt.Sprintf("%s, line %d: %s", f.name, number, line)
}

// Clip shortens a line of a job's files or output for a message.
func Clip(line string) string {
	const maxRunes = 160
	if runes := []rune(line); len(runes) > maxRunes {
		return string(runes[:maxRunes]) + "..."
	}
	return line
}
