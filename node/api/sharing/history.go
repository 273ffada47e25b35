package sharing

import (
	"context"
	"fmt"
	"log/slog"

	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/store/commons"
	"github.com/karasu-project/karasu/store/private"
)

// History keeps a second private database under one key from publishing, because it may lack the runs and
// retractions of the first.
type History struct {
	Home   config.Home
	Hold   *Hold
	Logger *slog.Logger

	// id identifies the private database.
	id []byte
}

// HoldIfMissing puts sharing on hold before empty databases are created under a key that had others.
func (h *History) HoldIfMissing() error {
	if h.Home.CheckHistory() == nil {
		return h.Home.ForgetPurgedHistory()
	}
	earlierDir, _ := h.Home.OtherHistory(nil)
	return h.holdSecond(earlierDir)
}

// Match puts sharing on hold if the private database is not the history of the home's key. Otherwise
// the home remembers where it is.
func (h *History) Match(ctx context.Context, db *private.DB, records *commons.DB) error {
	secret, err := db.Secret(ctx)
	if err != nil {
		return err
	}
	h.id = share.NewPseudonymizer(secret).Source()
	if earlierDir, isOther := h.Home.OtherHistory(h.id); isOther {
		return h.holdSecond(earlierDir)
	}
	counts, err := db.Counts(ctx)
	if err != nil {
		return err
	}
	// Release 0.7.0 left empty databases wherever a session lacked XDG_DATA_HOME.
	if isEmpty := counts == (private.Counts{}) && records.Len() == 0; isEmpty && h.Home.HasExportedEarlier() {
		return h.holdSecond("")
	}
	if !h.Hold.Active() {
		h.Remember(ctx)
	}
	return nil
}

func (h *History) holdSecond(earlierDir string) error {
	earlier := "another history before"
	if earlierDir != "" && earlierDir != h.Home.DataDir {
		earlier += ", in " + earlierDir
	}
	return h.Hold.Begin(fmt.Sprintf("the home's key had %s, and the one in %s may lack its runs and retractions; "+
		"nothing is published or retracted here until you choose this history with: karasu share resume", earlier, h.Home.DataDir))
}

// Remember notes beside the key where its history is. It only logs a failure, because the configuration's folder may be read-only.
func (h *History) Remember(ctx context.Context) {
	if err := h.Home.RememberHistory(h.id); err != nil {
		h.Logger.WarnContext(ctx, "cannot note beside the home's key where its history is", "error", err)
	}
}
