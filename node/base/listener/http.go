// Package listener has what the daemon's listeners share: an HTTP server on a configured address, TLS certificates,
// and the limit of a unix socket's path. It does not import libp2p, so that the API and its tests do not link that library.
package listener

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"

	"golang.org/x/net/netutil"
)

// HTTP serves one address that the configuration names, such as that of the metrics. Its fields are set
// before [HTTP.Start]; all but MaxConnections are needed.
type HTTP struct {
	// Setting is what config.toml calls the address, a host:port.
	Setting, Address string
	// Serving is logged once the address is served, such as "serving metrics".
	Serving string
	Server  *http.Server
	Logger  *slog.Logger
	// MaxConnections may be open at once; more wait until one closes. 0 is no limit.
	MaxConnections int

	addr net.Addr
	done chan struct{}
}

// Start listens and serves until Stop; ctx bounds only the start.
func (d *HTTP) Start(ctx context.Context) error {
	l, err := (&net.ListenConfig{}).Listen(ctx, "tcp", d.Address)
	if err != nil {
		return fmt.Errorf("%s in config.toml: %w", d.Setting, err)
	}
	d.addr, d.done = l.Addr(), make(chan struct{})
	if d.MaxConnections > 0 {
		l = netutil.LimitListener(l, d.MaxConnections)
	}
	d.Server.ErrorLog = slog.NewLogLogger(d.Logger.Handler(), slog.LevelDebug)
	go func() {
		defer close(d.done)
		if err := d.Server.Serve(l); !errors.Is(err, http.ErrServerClosed) {
			d.Logger.Error("HTTP listener stopped", "setting", d.Setting, "address", d.addr.String(), "error", err)
		}
	}()
	d.Logger.InfoContext(ctx, d.Serving, "address", d.addr.String())
	return nil
}

// Addr is the address that is served; nil before the start.
func (d *HTTP) Addr() net.Addr { return d.addr }

// Stop ends serving; ctx bounds how long a request may still take.
func (d *HTTP) Stop(ctx context.Context) error {
	if d.addr == nil {
		return nil
	}
	err := d.Server.Shutdown(ctx)
	if err != nil {
		err = errors.Join(err, d.Server.Close())
	}
	<-d.done
	return err
}
