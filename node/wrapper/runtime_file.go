package wrapper

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/units"
	"github.com/karasu-project/karasu/node/report"
)

const (
	// runtimeVariable names the file to which a command may write its job's runtime, without any wait in a queue.
	runtimeVariable = "KARASU_RUNTIME_FILE"
	// maxRuntimeBytes is far more than any time needs.
	maxRuntimeBytes = 4096
)

// statedSeconds returns the runtime that a command has written to a file, or 0 if it has written none.
func statedSeconds(path string) (float64, error) {
	f, err := os.Open(filepath.Clean(path))
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	defer func() { _ = f.Close() }() // it is only read
	data, err := io.ReadAll(io.LimitReader(f, maxRuntimeBytes))
	if err != nil {
		return 0, err
	}
	if string(data) == unstatedRuntime {
		return 0, nil
	}
	text := strings.TrimSpace(string(data))
	seconds, err := units.ParseSeconds(text)
	if err != nil || model.ValidateSeconds("runtime", seconds) != nil {
		return 0, fmt.Errorf("$%s must hold a time such as 800 or 13m20s, but holds %q", runtimeVariable, model.Clip(text))
	}
	return seconds, nil
}

// runtimePath returns the value of [runtimeVariable]. A command can write to it even without a spool.
func (e *entry) runtimePath() string {
	if e.dir == "" {
		return os.DevNull
	}
	return filepath.Join(e.dir, runtimeFile)
}

// billedSeconds returns the part of an ended command's wall time that it has stated, or 0.
// The run is priced by its wall time instead if the stated time is unreadable or longer than the
// command ran, or if the spool cannot be written.
func (e *entry) billedSeconds(wallSeconds float64) (float64, error) {
	if e.dir == "" {
		return 0, nil
	}
	stated, err := statedSeconds(e.runtimePath())
	const rounding = 1 // scripts count whole seconds
	if stated > wallSeconds+rounding {
		return 0, fmt.Errorf("$%s states %s, but the command ran for only %s", runtimeVariable, report.Seconds(stated), report.Seconds(wallSeconds))
	}
	return stated, err
}
