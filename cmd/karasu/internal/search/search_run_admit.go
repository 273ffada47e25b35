package search

import (
	"errors"
	"fmt"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/short"
	"github.com/karasu-project/karasu/node/report"
)

// maxListed bounds the lines and links that one warning shows.
const maxListed = 40

// admit says what short trials protect and what they do not, and asks if anything leads out of the job's folder.
func (c searchRunCmd) admit(a *cmdutil.App, study *short.Study) error {
	found, err := study.Survey(c.Parallel, a.Getenv)
	if err != nil {
		return err
	}
	place := "beside that folder"
	if study.CopyDir != "" {
		place = "in " + study.CopyDir + ", which is then what ../ means"
	}
	note := oneLineNotes(a)
	note("each trial runs for %s in a copy of %s, which has %s; up to %d copies exist at once, %s",
		report.Seconds(study.Seconds), found.Folder, report.BinarySize(found.Bytes), found.Copies, place)
	note("only that folder is protected: other paths and services are real, and the script is killed without cleaning up")
	if len(found.Special) > 0 {
		note("the copies lack %s, such as %s", report.Plural(len(found.Special), "pipe, socket or device", "pipes, sockets or devices"), found.Special[0])
	}
	warnOf(a, "these are not copied (--no-copy), so a trial that writes to them changes the real ones", found.Linked)
	warnOf(a, "these may lead out of the copy", found.Exits)
	if study.NeedsConsent(found) && !c.Yes && !a.Confirm("A trial can change real files through these. Start the trials?") {
		return errors.New("no trial was started; if the job writes to one of those paths, change it to a relative one for the study; " +
			"if the job only reads those paths, repeat the command with --yes")
	}
	study.Admit(found)
	return nil
}

// warnOf prints a list below its heading, unless it is empty.
func warnOf(a *cmdutil.App, heading string, items []string) {
	if len(items) == 0 {
		return
	}
	text := "warning: " + heading + ":"
	for _, item := range items[:min(len(items), maxListed)] {
		text += "\n  " + report.Clean(item)
	}
	if hidden := len(items) - maxListed; hidden > 0 {
		text += fmt.Sprintf("\n  and %d more", hidden)
	}
	a.Note("%s", text)
}
