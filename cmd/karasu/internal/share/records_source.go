package share

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/schollz/progressbar/v3"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
)

const (
	// downloadTimeout allows the largest file at about 100 KB/s.
	downloadTimeout = 10 * time.Minute
	maxRedirects    = 5
	httpsPrefix     = "https://"
)

// openSource opens a file, an https URL, or standard input for "-".
func openSource(a *cmdutil.App, source string) (io.ReadCloser, error) {
	if err := cmdutil.CheckPaths([]string{sourceName(source)}, httpsPrefix); err != nil {
		return nil, err
	}
	switch {
	case source == "-":
		return io.NopCloser(a.Stdin), nil
	case strings.HasPrefix(source, httpsPrefix):
		return download(a, source)
	}
	return os.Open(source)
}

// sourceName is a source for messages, without the credentials that a URL may carry.
func sourceName(source string) string {
	if source == "-" {
		return "standard input"
	}
	scheme, _, isURL := strings.Cut(source, "://")
	if !isURL {
		return source
	}
	u, err := url.Parse(source)
	if err != nil {
		return scheme + "://..."
	}
	return u.Scheme + "://" + u.Host + u.EscapedPath()
}

func download(a *cmdutil.App, address string) (io.ReadCloser, error) {
	req, err := http.NewRequestWithContext(a.Ctx, http.MethodGet, address, nil)
	if err != nil {
		return nil, cmdutil.Usagef("%s is not a valid URL", sourceName(address))
	}
	client := http.Client{Timeout: downloadTimeout, CheckRedirect: checkRedirect}
	res, err := client.Do(req)
	var failed *url.Error
	if errors.As(err, &failed) {
		err = failed.Err // without the URL's query
	}
	if err != nil {
		return nil, fmt.Errorf("cannot fetch %s: %w", sourceName(address), err)
	}
	if res.StatusCode != http.StatusOK {
		return nil, errors.Join(fmt.Errorf("cannot fetch %s: the server answered %s", sourceName(address), res.Status), res.Body.Close())
	}
	if !cmdutil.IsTerminal(a.Stderr) {
		return res.Body, nil
	}
	bar := progressbar.NewOptions64(res.ContentLength, progressbar.OptionSetWriter(a.Stderr), progressbar.OptionSetDescription("downloading"),
		progressbar.OptionShowBytes(true), progressbar.OptionThrottle(100*time.Millisecond), progressbar.OptionClearOnFinish())
	body := progressbar.NewReader(res.Body, bar)
	return &body, nil
}

func checkRedirect(next *http.Request, via []*http.Request) error {
	if next.URL.Scheme != "https" {
		return errors.New("it redirects to an address without https")
	}
	if len(via) > maxRedirects {
		return fmt.Errorf("it redirects more than %d times", maxRedirects)
	}
	return nil
}
