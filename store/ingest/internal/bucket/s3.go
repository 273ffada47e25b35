package bucket

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"net/http"
	"net/url"
	"os"
	"strings"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"golang.org/x/oauth2"
	"golang.org/x/oauth2/google"
)

// s3Store is a bucket behind the S3 API.
type s3Store struct {
	client *minio.Client
	bucket string
	google bool
	// denied is the advice when access is denied.
	denied string
}

func openS3(ctx context.Context, bucket string) (store, error) {
	return openS3At(ctx, bucket, "https://s3.amazonaws.com")
}

// openS3At uses the global endpoint unless another is configured.
func openS3At(ctx context.Context, bucket, global string) (store, error) {
	s := &s3Store{bucket: bucket, denied: "the credentials need s3:ListBucket and s3:GetObject"}
	settings, err := loadAWSConfig(ctx)
	if err != nil {
		return nil, fmt.Errorf("get AWS credentials: %w", err)
	}
	creds, err := awsCredentials(ctx, settings)
	if err != nil && !errors.Is(err, errNoAWSCredentials) {
		return nil, fmt.Errorf("get AWS credentials: %w", err)
	}
	o := minio.Options{Transport: transport(), Creds: creds}
	if creds == nil { // the bucket may be public
		s.denied = "no AWS credentials were found; set AWS_PROFILE (after aws sso login), or AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"
	}
	endpoint := cmp.Or(os.Getenv("AWS_ENDPOINT_URL_S3"), os.Getenv("AWS_ENDPOINT_URL"), profileEndpoint(ctx, settings))
	if endpoint != "" { // AWS itself reports each bucket's region
		o.Region = cmp.Or(os.Getenv("AWS_REGION"), os.Getenv("AWS_DEFAULT_REGION"))
	}
	endpoint = cmp.Or(endpoint, global)
	if err := s.connect(endpoint, o); err != nil {
		return nil, err
	}
	// The configured region need not be the bucket's, so it is only the fallback. The global endpoint
	// refuses to locate buckets in the regions that were launched after March 2019.
	_, err = s.client.GetBucketLocation(ctx, bucket)
	if refused := minio.ToErrorResponse(err).StatusCode; refused == http.StatusBadRequest || refused == http.StatusForbidden {
		o.Region = settings.Region
		return s, s.connect(endpoint, o)
	}
	return s, nil // the listing reports any other error
}

// openGCS uses Google's XML API, which accepts OAuth tokens in place of S3 signatures.
func openGCS(ctx context.Context, bucket string) (_ store, err error) {
	token, emulator := os.Getenv("GOOGLE_OAUTH_ACCESS_TOKEN"), os.Getenv("STORAGE_EMULATOR_HOST")
	source := oauth2.StaticTokenSource(&oauth2.Token{AccessToken: token})
	if token == "" && emulator == "" {
		if source, err = google.DefaultTokenSource(ctx, "https://www.googleapis.com/auth/devstorage.read_only"); err != nil {
			return nil, fmt.Errorf("%w; run: gcloud auth application-default login", err)
		}
	}
	s := &s3Store{bucket: bucket, google: true, denied: "the account needs the role Storage Object Viewer"}
	return s, s.connect(cmp.Or(emulator, "https://storage.googleapis.com"), minio.Options{
		Region: "auto", BucketLookup: minio.BucketLookupPath, Transport: &oauth2.Transport{Source: source, Base: transport()},
	})
}

func (s *s3Store) connect(endpoint string, o minio.Options) error {
	u, err := url.Parse(endpoint)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.RequestURI() != "/" {
		return errors.New("the configured endpoint must have the form https://HOST[:PORT]")
	}
	o.Secure, o.MaxRetries = u.Scheme == "https", attempts
	o.Creds = cmp.Or(o.Creds, credentials.NewStatic("", "", "", credentials.SignatureAnonymous))
	if s.client, err = minio.New(u.Host, &o); err == nil {
		s.client.SetS3EnableDualstack(false) // as in the AWS CLI
	}
	return err
}

func (s *s3Store) list(ctx context.Context, prefix string) iter.Seq2[object, error] {
	return func(yield func(object, error) bool) {
		for o := range s.client.ListObjectsIter(ctx, s.bucket, minio.ListObjectsOptions{Prefix: prefix, Recursive: true, UseV1: s.google}) {
			if !yield(object{key: o.Key, etag: o.ETag, size: o.Size, modified: o.LastModified}, s.explain(o.Err)) {
				return
			}
		}
	}
}

func (s *s3Store) get(ctx context.Context, o object, offset int64) (io.ReadCloser, error) {
	var options minio.GetObjectOptions
	if o.etag != "" {
		options.Set("If-Match", `"`+strings.Trim(o.etag, `"`)+`"`)
	}
	if offset > 0 {
		options.Set("Range", fmt.Sprintf("bytes=%d-", offset))
	}
	if s.google {
		options.Set("Accept-Encoding", "gzip") // the stored bytes, without decompressive transcoding
	}
	body, _, _, err := minio.Core{Client: s.client}.GetObject(ctx, s.bucket, o.key, options)
	return body, s.explain(err)
}

func (s *s3Store) explain(err error) error {
	switch r := minio.ToErrorResponse(err); {
	case r.StatusCode == http.StatusPreconditionFailed:
		return errChanged
	case r.Code == "InvalidObjectState":
		return ErrArchived
	case r.Code == "IllegalLocationConstraintException":
		return fmt.Errorf("%w (set AWS_REGION to the bucket's region)", err)
	case r.Code == "AccessDenied":
		return fmt.Errorf("%w (%s)", err, s.denied)
	}
	return err
}
