package node

import (
	"context"
	"os"
	"path/filepath"
	"strconv"

	"github.com/karasu-project/karasu/node/base/statefile"
	"github.com/karasu-project/karasu/node/network/p2p"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func (a *App) lastExchangeFile() string { return filepath.Join(a.home.DataDir, "last-exchange") }

// lastExchange returns the Unix time of the home's last complete reconciliation with a peer, or 0. After a crash it
// may be an earlier one.
func (a *App) lastExchange() int64 {
	if a.exchange.CaughtUp() {
		return a.exchange.Stats().LastSync.Unix()
	}
	saved, _ := os.ReadFile(a.lastExchangeFile()) // a missing file is no number either
	unix, err := strconv.ParseInt(string(saved), 10, 64)
	if err != nil {
		return 0
	}
	return unix
}

func (a *App) saveLastExchange() error {
	last := a.exchange.Stats().LastSync
	if !a.exchange.CaughtUp() {
		return nil
	}
	return statefile.Write(a.lastExchangeFile(), strconv.AppendInt(nil, last.Unix(), 10))
}

// firstExchangeUnfinished reports that the home has joined a network whose records it has yet to receive in
// full. A hub may be the first node of its network, with nobody to wait for.
func (a *App) firstExchangeUnfinished() bool {
	return len(a.config.Network.Bootstrap) > 0 && a.config.Network.Role != p2p.Hub && a.lastExchange() == 0
}

// annotate adds to an answer what the advisor does not know.
func (a *App) annotate(ctx context.Context, request, response any) error {
	if answer, ok := response.(*karasuv1.RecommendResponse); ok {
		question, _ := request.(*karasuv1.RecommendRequest)
		answer.FirstExchangeUnfinished = !question.GetSettings().GetSolo() && a.firstExchangeUnfinished()
	}
	if err := a.sharing.Annotate(ctx, request, response); err != nil { // it also copies a cached analysis
		return err
	}
	return a.tuning.Annotate(ctx, request, response)
}
