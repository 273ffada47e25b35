package newjob

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/wrapper"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// assumeSizes lists the candidates of a search that counts its command's own unit. Threads on this machine stay within its cores.
// Any other study keeps the daemon's defaults.
func assumeSizes(a *cmdutil.App, s *karasuv1.SearchSettings, launcher *wrapper.Launcher) {
	isLocal := RunsThreadsHere(launcher)
	if len(s.GetScaleOuts())+len(s.GetConfigurations()) > 0 || s.GetMinEfficiency() > 0 && !isLocal {
		return
	}
	sizes := append([]int{1}, catalog.DefaultScaleOuts()...)
	if isLocal {
		cores := runtime.NumCPU()
		sizes = append(sizes, 48, 64, 96, 128, 192, 256)
		sizes = append(slices.DeleteFunc(sizes, func(n int) bool { return n >= cores }), cores)
		if !cmdutil.IsTerminal(a.Stderr) { // a person is told with the result, if the cores have limited it
			a.Note("trying sizes up to this machine's %s; list others with --nodes", report.Counted(cores, "core"))
		}
	}
	for _, n := range sizes {
		s.ScaleOuts = append(s.ScaleOuts, uint32(n))
	}
	s.ScaleOutsAssumed = !isLocal // production must not exceed the cores either
}

// RunsThreadsHere reports whether a command's sizes are ranks or threads of a program on this machine.
func RunsThreadsHere(launcher *wrapper.Launcher) bool {
	return launcher.CountsRanks() && runsHere(launcher.Words)
}

// launcherName matches shells, interpreters and other programs that may start their work on other machines.
var launcherName = lazyregexp.New(`^(\w{0,3}sh|python[\d.]*|perl|mpi.*|\w*run|\w*sub|sbatch|salloc|flux|docker|kubectl)$`)

// runsHere reports whether a command calls a compiled program directly. A script could do anything.
func runsHere(words []string) bool {
	if slices.ContainsFunc(words, func(word string) bool { return launcherName.MatchString(filepath.Base(word)) }) {
		return false
	}
	program := slices.IndexFunc(words, func(word string) bool { return word != "env" && !strings.Contains(word, "=") })
	return program >= 0 && isCompiled(words[program])
}

func isCompiled(program string) bool {
	path, err := exec.LookPath(program)
	if err != nil {
		return false
	}
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer func() { _ = file.Close() }() // it was only read
	var start [2]byte
	_, err = io.ReadFull(file, start[:])
	return err == nil && string(start[:]) != "#!"
}
