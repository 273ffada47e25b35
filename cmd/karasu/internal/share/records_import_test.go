package share

import (
	"bytes"
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/crypto"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/recordfile"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/network/p2p"
	nodeshare "github.com/karasu-project/karasu/node/share"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// startDaemon starts a node on loopback, and returns it with an App for commands.
func startDaemon(t testing.TB) (daemon *node.App, a *cmdutil.App, stop func()) {
	t.Helper()
	dir, err := os.MkdirTemp("", "k-") // the path of a socket must be short
	must(t, err)
	home := config.Home{ConfigDir: dir, DataDir: dir, RuntimeDir: dir}
	must(t, home.Init("island", config.InitOptions{Local: true, Listen: []string{"/ip4/127.0.0.1/tcp/0"}}))
	loopback := p2p.Loopback()
	daemon, err = node.New(t.Context(), home, config.Default("island"), node.Options{Network: &loopback})
	must(t, err)
	must(t, daemon.Start(t.Context()))
	a = &cmdutil.App{Globals: cmdutil.Globals{Home: dir}, Ctx: t.Context(), Stdout: io.Discard, Stderr: io.Discard, Getenv: os.Getenv, Now: time.Now}
	return daemon, a, func() {
		must(t, daemon.Stop(context.Background()))
		must(t, os.RemoveAll(dir))
	}
}

// signedRecords returns the summary and the support model of workloads with ten configurations.
func signedRecords(t testing.TB, workloads int) (envelopes [][]byte) {
	t.Helper()
	key, _, err := crypto.GenerateEd25519Key(rand.Reader)
	must(t, err)
	var runs []model.Run
	for i := range 10 {
		runs = append(runs, model.Run{
			Workload:       model.Workload{Infrastructure: "aws-ec2", Framework: "spark", Algorithm: "kmeans", Job: "job", InputBytes: 1e11},
			Configuration:  model.Configuration{MachineType: "m5.xlarge", ScaleOut: 2 + 2*i},
			RuntimeSeconds: 100 + 4000/float64(1+i), Outcome: model.OK,
		})
	}
	lookup := func(string, string) (model.Resources, bool, bool) {
		return model.Resources{VCPUs: 4, MemoryGiB: 16}, true, true
	}
	drafts, _ := nodeshare.Prepare(runs, nodeshare.DefaultPolicy(), nodeshare.NewPseudonymizer(make([]byte, 32)), lookup)
	original := drafts[0].Summary.GetWorkload()
	for i := range workloads {
		pseudonym := fmt.Sprintf("%032x", i)
		for _, d := range drafts {
			d.Topic.Algorithm = fmt.Sprint("algorithm-", i%32)
			r, err := commons.Seal(key, &karasuv1.Record{
				Topic: d.Topic.String(), Kind: d.Kind, Key: strings.Replace(d.Key, original, pseudonym, 1), Revision: 1, Organisation: "north",
				Created: time.Now().Unix(), NotAfter: time.Now().Add(time.Hour).Unix(), Body: bytes.Replace(d.Body, []byte(original), []byte(pseudonym), 1),
			})
			must(t, err)
			envelopes = append(envelopes, r.Envelope)
		}
	}
	return envelopes
}

func fileOf(t testing.TB, envelopes [][]byte) []byte {
	t.Helper()
	var file bytes.Buffer
	must(t, recordfile.Write(&file, envelopes))
	return file.Bytes()
}

func saved(t testing.TB, content []byte) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "knowledge.karasu")
	must(t, os.WriteFile(path, content, 0o600))
	return path
}

func TestImportFromFilesAndURLs(t *testing.T) {
	daemon, a, stop := startDaemon(t)
	defer stop()
	const workloads = batchRecords/2 + 1 // more than one request
	file := fileOf(t, signedRecords(t, workloads))
	truncated := file[:len(file)-1]

	mux := http.NewServeMux()
	mux.HandleFunc("/whole", func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(file) })
	mux.HandleFunc("/truncated", func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(truncated) })
	mux.Handle("/moved", http.RedirectHandler("/whole", http.StatusFound))
	mux.Handle("/loop", http.RedirectHandler("/loop", http.StatusFound))
	plain, server := httptest.NewServer(mux), httptest.NewTLSServer(mux)
	defer plain.Close()
	defer server.Close()
	mux.Handle("/plain", http.RedirectHandler(plain.URL+"/whole", http.StatusFound))
	system := http.DefaultTransport
	http.DefaultTransport = server.Client().Transport // trusts the server's certificate
	defer func() { http.DefaultTransport = system }()

	for source, want := range map[string]string{
		saved(t, truncated):                   "ends too early",
		server.URL + "/truncated":             "ends too early",
		server.URL + "/missing?token=hunter2": "404 Not Found",
		server.URL + "/plain?token=hunter2":   "without https",
		server.URL + "/loop":                  "redirects more than",
	} {
		err := recordsImportCmd{Source: source}.Run(a)
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: error %v, want %q without the query", source, err, want)
		}
	}
	if topics := daemon.Commons().Topics(); len(topics) > 0 {
		t.Fatalf("failed imports stored records: %v", topics)
	}

	var out bytes.Buffer
	a.Stdout = &out
	must(t, recordsImportCmd{Source: server.URL + "/moved"}.Run(a))
	if want := "Accepted 1,002 records, skipped 0 and rejected 0."; !strings.HasPrefix(out.String(), want) {
		t.Errorf("got %q, want %q", out.String(), want)
	}
}
