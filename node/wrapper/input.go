package wrapper

import (
	"io"
	"os"
)

// pipeState is what a pipe shows without being read.
type pipeState struct{ hasData, hasEnded bool }

// markInput notes a job's standard input before its first attempt. The returned function prepares that input for
// another attempt, and reports whether that will read the same. A file is rewound. What was read from a pipe is gone, so
// a pipe can be repeated only if nothing shows that it has carried data, as with the idle one of a scheduler.
func markInput(stdin io.Reader) (restore func() bool) {
	isRepeatable := func() bool { return true }
	f, isFile := stdin.(*os.File)
	if !isFile {
		return isRepeatable
	}
	info, err := f.Stat()
	switch {
	case err != nil:
	case info.Mode().IsRegular():
		start, unknown := f.Seek(0, io.SeekCurrent)
		return func() bool {
			_, err := f.Seek(start, io.SeekStart)
			return unknown == nil && err == nil
		}
	case info.Mode()&(os.ModeNamedPipe|os.ModeSocket) != 0:
		before := stateOfPipe(f)
		return func() bool { return !before.hasData && stateOfPipe(f) == before }
	}
	return isRepeatable
}
