package admin

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/ondemand"
	"github.com/karasu-project/karasu/node/config/lease"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/store/commons"
	"github.com/karasu-project/karasu/store/private"
)

// FsckCmd is the command karasu fsck.
type FsckCmd struct {
	JSON bool `name:"json" help:"Print JSON."`
}

// Help implements kong's interface for examples.
func (FsckCmd) Help() string {
	return `Verifies every checksum and signature in both databases and changes nothing.
Exit codes: 0 no problems, 1 problems found, 4 not checked because the daemon is running.

Example:

  karasu fsck --home /var/lib/karasu`
}

// checked is the JSON form of one database's report.
type checked struct {
	Database      string `json:"database"`
	Dir           string `json:"dir"`
	OK            bool   `json:"ok"`
	CleanShutdown bool   `json:"clean_shutdown"`
	Keys          int    `json:"keys"`
	Bytes         int64  `json:"bytes"`
	CutOffBytes   int64  `json:"cut_off_bytes"`
	// NothingSince says that a start after the last shutdown left no trace but itself.
	NothingSince bool     `json:"nothing_since"`
	Bad          int      `json:"bad"`
	Problems     []string `json:"problems"`
	// InUse says that a running daemon has it, and so it was not checked.
	InUse bool `json:"in_use"`
}

// Run checks both databases of a home.
func (c FsckCmd) Run(a *cmdutil.App) error {
	h, err := a.LocateHome()
	if err != nil {
		return err
	}
	if _, err := os.Stat(h.ConfigFile()); errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("no home found at %s; set --home or KARASU_HOME", h.ConfigDir)
	}
	if missing := h.CheckHistory(); missing != nil {
		a.Note("warning: %v", missing)
	}
	if _, err := (ondemand.Home{Home: h}).Stop(a.Ctx); err != nil {
		return err
	}
	err = lease.Check(a.Ctx, h.DataDir)
	if held, ok := errors.AsType[*lease.HeldError](err); ok {
		return c.inUse(a, "private", h.PrivateDir(), fmt.Sprintf("a daemon on the host %q is using this home", report.Clean(held.Host)))
	}
	if err != nil {
		return err
	}
	bad := 0
	reports, missing := []checked{}, []checked{}
	for _, db := range []struct {
		name, dir string
		fsck      func(context.Context, string) (*private.Report, error)
	}{{"private", h.PrivateDir(), private.Fsck}, {"commons", h.CommonsDir(), commons.Fsck}} {
		r, err := db.fsck(a.Ctx, db.dir)
		switch {
		case errors.Is(err, private.ErrNoDatabase):
			missing = append(missing, checked{Database: db.name, Dir: db.dir, Bad: 1, Problems: []string{"is missing, although the other database exists"}})
			continue
		case errors.Is(err, private.ErrInUse):
			return c.inUse(a, db.name, db.dir, "a daemon is running in this home and has locked "+db.dir)
		case errors.Is(err, context.Canceled):
			return errors.New("interrupted; nothing was changed")
		case err != nil:
			return err
		}
		bad += r.Bad
		problems := r.Problems
		if problems == nil {
			problems = []string{}
		}
		reports = append(reports, checked{db.name, db.dir, r.OK(), r.CleanShutdown, r.Keys, r.Bytes, r.CutOff, r.NothingSince, r.Bad, problems, false})
	}
	if len(reports) > 0 { // else a home whose daemon has never run
		reports = append(reports, missing...)
		bad += len(missing)
	}
	if c.JSON {
		err = cmdutil.WriteJSON(a.Stdout, reports)
	} else {
		err = a.Print(func(w *bytes.Buffer) { printChecked(w, reports) })
	}
	if err != nil {
		return err
	}
	if bad > 0 {
		return fmt.Errorf("%s found; restore the home from a backup, or move the database away and import again", report.Counted(bad, "problem"))
	}
	return nil
}

// inUse says that a daemon has the home; in JSON as the report of the database that is
// held, since both are held together.
func (c FsckCmd) inUse(a *cmdutil.App, name, dir, holder string) error {
	if c.JSON {
		held := checked{Database: name, Dir: dir, InUse: true, Problems: []string{"is in use by a running daemon and was not checked"}}
		if err := cmdutil.WriteJSON(a.Stdout, []checked{held}); err != nil {
			return err
		}
	}
	return &cmdutil.InUseError{Err: fmt.Errorf("nothing was checked: %s; stop it (SIGTERM) and try again", holder)}
}

func printChecked(w *bytes.Buffer, reports []checked) {
	if len(reports) == 0 {
		fmt.Fprintln(w, "There is no database yet.")
	}
	for _, r := range reports {
		state := "ok"
		if !r.OK {
			state = report.Counted(r.Bad, "problem")
		}
		fmt.Fprintf(w, "%s: %s, %s, %s", r.Database, state, report.Counted(r.Keys, "key"), report.Size(float64(r.Bytes)))
		if !r.CleanShutdown && r.Keys > 0 {
			fmt.Fprint(w, ", unclean shutdown")
		}
		if r.CutOffBytes > 0 {
			fmt.Fprintf(w, ", %s truncated by a crash will be dropped", report.Size(float64(r.CutOffBytes)))
		}
		if r.NothingSince {
			fmt.Fprint(w, ", no writes since its last start: if the daemon ran for more than a moment, its write-ahead log was lost")
		}
		fmt.Fprintln(w)
		for _, p := range r.Problems {
			fmt.Fprintf(w, "  %s\n", report.Clean(p))
		}
		if more := r.Bad - len(r.Problems); more > 0 {
			fmt.Fprintf(w, "  and %d more\n", more)
		}
	}
}
