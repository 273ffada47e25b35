package client

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"syscall"
)

// UnreachableError means that no daemon accepts connections.
type UnreachableError struct {
	// Address is the socket path or URL.
	Address string
	Err     error
	// Start is the command that starts the daemon.
	Start string
	// StartFailed means that the client tried to start the daemon, and Err is why it could not.
	StartFailed bool
}

func (e *UnreachableError) Error() string {
	if e.StartFailed {
		return fmt.Sprintf("the daemon did not start: %v", e.Err)
	}
	return fmt.Sprintf("the daemon is not reachable at %s (%v); start it with: %s", e.Address, e.Err, e.Start)
}
func (e *UnreachableError) Unwrap() error { return e.Err }

// Explain replaces a transport error by one that names the cause. Unary calls do this
// themselves; callers of streaming methods apply it to the stream's error.
func (c *Conn) Explain(err error) error {
	if unreachable, ok := errors.AsType[*UnreachableError](err); ok {
		return unreachable
	}
	if other, ok := errors.AsType[x509.HostnameError](err); ok {
		return fmt.Errorf("the certificate of %s is for another address (%w), so no token was sent; "+
			"if this address is forwarded to the daemon, have its operator set api.url to it and restart the daemon", c.address, other)
	}
	if bad, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return fmt.Errorf("cannot verify the certificate of %s (%w); run karasu login with its fingerprint, or set KARASU_CA_FILE", c.address, bad.Err)
	}
	switch {
	case errors.Is(err, http.ErrSchemeMismatch):
		return fmt.Errorf("%s does not use TLS; use http://, or set api.plain_http = false there", c.address)
	case errors.Is(err, errUsesTLS):
		return fmt.Errorf("%s uses TLS, so no token was sent; use https://", c.address)
	case err != nil && strings.HasPrefix(c.address, "http://") && strings.HasSuffix(err.Error(), "400 Bad Request"):
		return fmt.Errorf("%s returned 400 Bad Request; if the daemon uses TLS, use https://", c.address)
	}
	return foreign(c.address, broken(c.dialError(err)))
}

// dialError tells a daemon that is not there from one that answers with an error.
func (c *Conn) dialError(err error) error {
	var op *net.OpError
	if !errors.As(err, &op) || op.Op != "dial" {
		return err
	}
	reason := op.Err
	switch {
	case errors.Is(err, syscall.ENOENT):
		reason = errors.New("no such socket")
	case errors.Is(err, syscall.ECONNREFUSED):
		reason = errors.New("connection refused")
	case errors.Is(err, syscall.EACCES), errors.Is(err, syscall.EPERM):
		reason = errors.New("permission denied: it belongs to another user")
	}
	return &UnreachableError{Address: c.address, Err: reason, Start: cmp.Or(c.options.StartCommand, "karasu daemon")}
}

// broken tells a daemon that ended from one that answers with an error.
func broken(err error) error {
	for _, sign := range []error{io.EOF, io.ErrUnexpectedEOF, syscall.ECONNRESET, syscall.EPIPE, net.ErrClosed} {
		if errors.Is(err, sign) {
			return errors.New("the daemon exited during the request; see its log")
		}
	}
	return err
}

// foreign tells a daemon that fails from something else that listens there. It
// only chooses the words: the HTTP and connect libraries have no error to ask for.
func foreign(where string, err error) error {
	if err == nil {
		return nil
	}
	for _, sign := range []string{"malformed HTTP", "invalid content-type"} {
		if strings.Contains(err.Error(), sign) {
			return fmt.Errorf("%s is not a Karasu daemon", where)
		}
	}
	return err
}
