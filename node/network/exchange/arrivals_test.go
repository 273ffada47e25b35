package exchange

import (
	"context"
	"fmt"
	"log/slog"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/store/commons"
)

func TestAFloodIsCountedInFewLines(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var text strings.Builder
		log := NewArrivalLog(slog.New(slog.NewTextHandler(&text, nil)))
		ctx, stop := context.WithCancel(t.Context())
		go log.Run(ctx)
		const records, reports = 6000, 7
		for i := range records {
			name := fmt.Sprint("member", i%500)
			log.Note(&commons.Record{Author: peer.ID(name), Organisation: name})
			log.Note(&commons.Record{Author: peer.ID(name), Topic: commons.ControlTopic()})
			time.Sleep(time.Minute / records)
		}
		stop()
		synctest.Wait()
		lines, counted := regexp.MustCompile(`records=(\d+)`).FindAllStringSubmatch(text.String(), -1), 0
		for _, line := range lines {
			n, _ := strconv.Atoi(line[1])
			counted += n
		}
		if counted != records || len(lines) > reports*(maxNamed+1) || !strings.Contains(text.String(), "organisation=member0 records=1 ") {
			t.Errorf("%d records in %d lines:\n%s", counted, len(lines), &text)
		}
	})
}
