// Package bucket presents a prefix in S3, Google Cloud Storage or Azure Blob Storage as a
// read-only [fs.FS]. Credentials and endpoints come from each provider's usual environment.
//
// It uses minio-go for S3 and for Google's S3-compatible API, and Azure's SDK. gocloud.dev/blob
// would cover all three with one API, but adds about four times as many packages to the build.
package bucket

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"
)

const (
	// attempts limits the tries of a request, and of a download that makes no progress.
	attempts = 5
	// stallTimeout ends a connection that delivers nothing.
	stallTimeout = time.Minute
)

// object is one entry of a listing.
type object struct {
	key, etag string
	size      int64
	modified  time.Time
}

// store is a bucket or container. Both methods retry transient errors.
type store interface {
	// list yields the objects with a key prefix, from all pages; an error is the last item.
	list(ctx context.Context, prefix string) iter.Seq2[object, error]
	// get reads an object from an offset, and fails if it has changed since the listing.
	get(ctx context.Context, o object, offset int64) (io.ReadCloser, error)
}

// opener returns the constructor for a URL scheme, including Hadoop's spellings; nil if unknown.
func opener(scheme string) func(ctx context.Context, authority string) (store, error) {
	switch strings.ToLower(scheme) {
	case "s3", "s3a", "s3n":
		return openS3
	case "gs":
		return openGCS
	case "az", "azblob", "abfs", "abfss", "wasb", "wasbs":
		return openAzure
	}
	return nil
}

// IsURL reports whether a path names object storage.
func IsURL(path string) bool {
	scheme, _, ok := strings.Cut(path, "://")
	return ok && opener(scheme) != nil
}

// Open lists the folder or single object at a URL. Keys are literal, as in the providers' CLIs:
// there is no percent-encoding and no wildcard. ctx also bounds all later reads.
func Open(ctx context.Context, url string) (*FS, error) {
	scheme, rest, _ := strings.Cut(url, "://")
	authority, key, _ := strings.Cut(rest, "/")
	if !IsURL(url) || authority == "" || strings.Contains(authority, ":") || strings.Contains(rest, "?") {
		// The URL is not repeated, since it may contain a secret.
		return nil, errors.New("a bucket URL has the form s3://BUCKET/PREFIX; set credentials and endpoints in the environment")
	}
	s, err := opener(scheme)(ctx, authority)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", url, err)
	}
	f, err := newFS(ctx, s, strings.TrimRight(key, "/"))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", url, err)
	}
	return f, nil
}

// transport is shared, so that repeated scans reuse connections.
var transport = sync.OnceValue(func() *http.Transport {
	return &http.Transport{
		Proxy: http.ProxyFromEnvironment, DisableCompression: true, MaxIdleConnsPerHost: 16, IdleConnTimeout: stallTimeout / 4,
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			c, err := (&net.Dialer{Timeout: 10 * time.Second}).DialContext(ctx, network, address)
			if err != nil {
				return nil, err
			}
			return stallConn{c}, nil
		},
	}
})

type stallConn struct{ net.Conn }

func (c stallConn) Read(p []byte) (int, error) {
	if err := c.SetReadDeadline(time.Now().Add(stallTimeout)); err != nil {
		return 0, err
	}
	return c.Conn.Read(p)
}
