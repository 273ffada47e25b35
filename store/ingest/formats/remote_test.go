package formats

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"

	"github.com/karasu-project/karasu/store/ingest"
)

const samples = "../../../scripts/sparklogs/sample"

// server is an S3 server on loopback with the bucket "logs".
type server struct {
	t                *testing.T
	backend          *s3mem.Backend
	lists, downloads atomic.Int32
	// busy requests are answered with 503, and cut downloads end after 100 bytes.
	busy, cut atomic.Int32
	// isArchived refuses all downloads, as S3 does those from Glacier.
	isArchived atomic.Bool
}

func newServer(t *testing.T) *server {
	s := &server{t: t, backend: s3mem.New()}
	if err := s.backend.CreateBucket("logs"); err != nil {
		t.Fatal(err)
	}
	s3 := gofakes3.New(s.backend).Server()
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if auth := r.Header.Get("Authorization"); !strings.Contains(auth, "Credential=test/") && auth != "Bearer test" {
			t.Errorf("%s is not authenticated", r.URL)
		}
		switch {
		case s.busy.Add(-1) >= 0:
			w.WriteHeader(http.StatusServiceUnavailable)
		case r.URL.Query().Has("prefix"):
			s.lists.Add(1)
			s3.ServeHTTP(w, r)
		case s.isArchived.Load():
			w.WriteHeader(http.StatusForbidden)
			_, _ = fmt.Fprint(w, "<Error><Code>InvalidObjectState</Code><Message>The operation is not valid for the object's storage class</Message></Error>")
		case s.cut.Add(-1) >= 0:
			whole := httptest.NewRecorder()
			s3.ServeHTTP(whole, r)
			maps.Copy(w.Header(), whole.Header())
			w.WriteHeader(whole.Code)
			_, _ = w.Write(whole.Body.Next(100))
		default:
			s.downloads.Add(1)
			s3.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(web.Close)
	for name, value := range map[string]string{
		"AWS_ENDPOINT_URL_S3": web.URL, "AWS_ACCESS_KEY_ID": "test", "AWS_SECRET_ACCESS_KEY": "test", "AWS_SESSION_TOKEN": "", "AWS_REGION": "us-east-1",
		"AWS_EC2_METADATA_DISABLED": "true", "STORAGE_EMULATOR_HOST": web.URL, "GOOGLE_OAUTH_ACCESS_TOKEN": "test", "KARASU_CACHE_DIR": t.TempDir(),
	} {
		t.Setenv(name, value)
	}
	return s
}

func (s *server) put(key string, data []byte) {
	meta := map[string]string{"Last-Modified": time.Now().UTC().Format(http.TimeFormat)}
	if _, err := s.backend.PutObject("logs", key, meta, bytes.NewReader(data), int64(len(data)), nil); err != nil {
		s.t.Fatal(err)
	}
}

func (s *server) upload(dir, prefix string) {
	if err := fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		data, err := os.ReadFile(filepath.Join(dir, name))
		s.put(prefix+name, data)
		return err
	}); err != nil {
		s.t.Fatal(err)
	}
}

// readAll returns the execution or the error of each log, by its name below the path.
func readAll(t *testing.T, f Format, path string) map[string]any {
	out := map[string]any{}
	for l, err := range f.Find(t.Context(), path) {
		name := strings.TrimPrefix(l.Name, path)
		if err == nil {
			out[name], err = l.Read(t.Context(), nil)
		}
		if err != nil {
			out[name] = strings.ReplaceAll(err.Error(), path, "")
		}
	}
	return out
}

func TestBucketReadsLikeAFolderAndOnlyOnce(t *testing.T) {
	s, flink := newServer(t), t.TempDir()
	// The verdict on a file that is not a log is cached, too.
	if err := os.WriteFile(filepath.Join(flink, "other.json"), []byte("{}"), 0o600); err != nil {
		t.Fatal(err)
	}
	for i, c := range []struct {
		format      Format
		dir, scheme string
	}{{Spark(), samples, "s3"}, {Spark(), samples, "gs"}, {Hadoop(), "../hadoop/testdata", "s3"}, {Flink(), flink, "s3a"}} {
		prefix := fmt.Sprintf("day=%d/a b+%%", i)
		s.upload(c.dir, prefix+"/")
		s.put(prefix+"-sibling/log", []byte("x"))
		want := readAll(t, c.format, c.dir)
		for _, cached := range []bool{false, true} {
			got := readAll(t, c.format, c.scheme+"://logs/"+prefix)
			if diff := cmp.Diff(want, got, cmpopts.EquateEmpty()); diff != "" || len(want) == 0 {
				t.Errorf("%s, %d logs, cached %v: %s", c.dir, len(want), cached, diff)
			}
			if n := s.downloads.Swap(0); (n == 0) != cached {
				t.Errorf("%s, cached %v: %d downloads", c.dir, cached, n)
			}
		}
	}
}

func TestBucketPagingRetriesAndChanges(t *testing.T) {
	s := newServer(t)
	files, _ := filepath.Glob(samples + "/*.gz")
	check := func(what, url, name, file string) {
		t.Helper()
		if diff := cmp.Diff(map[string]any{name: readAll(t, Spark(), file)[""]}, readAll(t, Spark(), url), cmpopts.EquateEmpty()); diff != "" {
			t.Errorf("%s: %s", what, diff)
		}
	}
	for i := range 1100 {
		s.put(fmt.Sprintf("%d_$folder$", i), nil)
	}
	data, _ := os.ReadFile(files[0])
	s.put("app.gz", data)
	s.cut.Store(1000)
	if got := fmt.Sprint(readAll(t, Spark(), "s3://logs")); !strings.Contains(got, "download failed") || s.lists.Load() != 2 {
		t.Errorf("failing downloads, %d pages: %s", s.lists.Load(), got)
	}
	s.cut.Store(2)
	s.busy.Store(2)
	check("retried and resumed", "s3://logs", "/app.gz", files[0])
	data, _ = os.ReadFile(files[1])
	s.put("app.gz", data)
	check("replaced single object", "s3://logs/app.gz", "", files[1])

	s.put("rolled/eventlog_v2_app/events_1_app.gz", data)
	s.put("rolled/eventlog_v2_app/appstatus_app", nil)
	check("rolled", "s3://logs/rolled/", "eventlog_v2_app", files[1])
	var archive bytes.Buffer
	z := zip.NewWriter(&archive)
	w, _ := z.Create("app.gz")
	_, _ = w.Write(data)
	_ = z.Close()
	s.put("zipped/a.zip", archive.Bytes())
	check("zipped", "s3://logs/zipped", "/a.zip/app.gz", files[1])

	for url, want := range map[string]string{"s3://logs/app": "no such object", "s3://other": "bucket does not exist", "s3://": "has the form", "s3://key:secret@logs": "has the form"} {
		if got := fmt.Sprint(readAll(t, Spark(), url)); !strings.Contains(got, want) {
			t.Errorf("%s: %s", url, got)
		}
	}
}

func TestAnArchivedLogIsALastingProblemUntilItIsRestored(t *testing.T) {
	s, flink := newServer(t), t.TempDir()
	if err := os.WriteFile(filepath.Join(flink, "job.json"), []byte("{}"), 0o600); err != nil {
		t.Fatal(err)
	}
	for i, c := range []struct {
		format Format
		dir    string
	}{{Spark(), samples}, {Hadoop(), "../hadoop/testdata"}, {Flink(), flink}} {
		url := fmt.Sprint("s3://logs/", i)
		s.upload(c.dir, fmt.Sprint(i, "/"))
		s.isArchived.Store(true)
		archived := 0
		for l, err := range c.format.Find(t.Context(), url) {
			if err != nil {
				continue // the file is no log
			}
			_, err = l.Read(t.Context(), nil)
			if problem, lasts := errors.AsType[*ingest.Problem](err); !lasts || !strings.HasPrefix(problem.Text, "is archived") {
				t.Errorf("%s: %v", l.Name, err)
			}
			archived++
		}
		s.isArchived.Store(false)
		if diff := cmp.Diff(readAll(t, c.format, c.dir), readAll(t, c.format, url), cmpopts.EquateEmpty()); diff != "" || archived == 0 {
			t.Errorf("%s, after %d logs were restored: %s", c.dir, archived, diff)
		}
	}
}
