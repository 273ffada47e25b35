// Package kubetest starts a real API server on an etcd of its own, for tests. Nothing runs
// pods or the cluster's own controllers: tests set what those would.
package kubetest

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"
	"time"

	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"
)

const adminToken = "admin-token-of-the-test"

// Cluster is an API server as one test sees it.
type Cluster struct {
	*server
	t *testing.T
	// Namespace that objects without one are of.
	Namespace string
	// Admin may do everything.
	Admin dynamic.Interface
}

// server is what the tests of one cluster share.
type server struct {
	t    *testing.T // of who started it
	dir  string
	etcd string
	// address of the API server, a host:port.
	address string
	cmd     *exec.Cmd
}

// binaries is the folder that scripts/kubernetes/build fills. Without it the test is
// skipped with a message, or fails if KARASU_REQUIRE_KUBERNETES is set.
func binaries(t *testing.T) string {
	dir := os.Getenv("KARASU_KUBERNETES")
	if dir == "" {
		cache, err := os.UserCacheDir()
		if err == nil {
			dir = filepath.Join(cache, "karasu", "kubernetes-1.38.0")
		}
	}
	for _, name := range []string{"kube-apiserver", "etcd"} {
		if _, err := os.Stat(filepath.Join(dir, name)); err != nil { //nolint:gosec // whoever runs the tests says where they are
			if os.Getenv("KARASU_REQUIRE_KUBERNETES") != "" {
				t.Fatalf("%v; scripts/kubernetes/build builds it", err)
			}
			t.Skipf("%v; scripts/kubernetes/build builds it", err)
		}
	}
	return dir
}

// New starts both programs; they end with the test. Under -short it skips.
func New(t *testing.T) *Cluster {
	t.Helper()
	if testing.Short() {
		t.Skip("starts an API server")
	}
	bin := binaries(t)
	ports := FreePorts(t, 3)
	s := &server{t: t, dir: t.TempDir(), address: ports[0], etcd: "http://" + ports[1]}
	peer := "http://" + ports[2]
	s.start(filepath.Join(bin, "etcd"), "--data-dir", filepath.Join(s.dir, "etcd"), "--unsafe-no-fsync",
		"--listen-client-urls", s.etcd, "--advertise-client-urls", s.etcd,
		"--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--initial-cluster", "default="+peer)
	s.write("tokens.csv", []byte(adminToken+",admin,1,system:masters\n"))
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	private, err := x509.MarshalECPrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	s.write("accounts.key", pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: private}))
	s.write("audit.yaml", []byte(auditPolicy))
	s.StartServer()
	return &Cluster{server: s, t: t, Namespace: "default", Admin: dynamic.NewForConfigOrDie(s.config(adminToken))}
}

// In is the cluster as a part of a test sees it, in a new namespace.
func (c *Cluster) In(t *testing.T, namespace string) *Cluster {
	t.Helper()
	out := *c
	out.t, out.Namespace = t, namespace
	out.Create(`{apiVersion: v1, kind: Namespace, metadata: {name: ` + namespace + `}}`)
	return &out
}

func (s *server) write(name string, data []byte) {
	if err := os.WriteFile(filepath.Join(s.dir, name), data, 0o600); err != nil {
		s.t.Fatal(err)
	}
}

// StartServer starts the API server, again after [server.StopServer], and waits until it
// is ready.
func (s *server) StartServer() {
	key := filepath.Join(s.dir, "accounts.key")
	host, port, err := net.SplitHostPort(s.address)
	if err != nil {
		s.t.Fatal(err)
	}
	s.cmd = s.start(filepath.Join(binaries(s.t), "kube-apiserver"), "--etcd-servers", s.etcd, "--cert-dir", filepath.Join(s.dir, "certs"),
		"--bind-address", host, "--advertise-address", host, "--secure-port", port,
		"--token-auth-file", filepath.Join(s.dir, "tokens.csv"), "--authorization-mode", "RBAC",
		"--service-cluster-ip-range", "10.0.0.0/24", "--service-account-issuer", "https://karasu.test",
		"--service-account-key-file", key, "--service-account-signing-key-file", key,
		"--disable-admission-plugins", "ServiceAccount",
		"--audit-policy-file", filepath.Join(s.dir, "audit.yaml"), "--audit-log-path", filepath.Join(s.dir, auditLog), "--audit-log-mode", "blocking-strict")
	config := s.config(adminToken)
	client, err := rest.HTTPClientFor(config)
	if err != nil {
		s.t.Fatal(err)
	}
	until(s.t, "the API server is ready", func() bool {
		response, err := client.Get(config.Host + "/readyz")
		if err != nil {
			return false
		}
		defer func() { _ = response.Body.Close() }()
		return response.StatusCode == 200
	})
}

// StopServer kills the API server. What it stored stays.
func (s *server) StopServer() { stop(s.cmd) }

// Host is the API server's URL.
func (s *server) Host() string { return "https://" + s.address }

func (s *server) config(token string) *rest.Config {
	return &rest.Config{
		Host: s.Host(), BearerToken: token, QPS: 100, Burst: 200,
		TLSClientConfig: rest.TLSClientConfig{Insecure: true}, // the server makes its own certificate
	}
}

// start starts a program that ends with the test.
func (s *server) start(path string, args ...string) *exec.Cmd {
	log, err := os.OpenFile(filepath.Join(s.dir, filepath.Base(path)+".log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		s.t.Fatal(err)
	}
	cmd := exec.CommandContext(context.Background(), path, args...) //nolint:gosec // as binaries
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() {
		stop(cmd)
		_ = log.Close()
		if s.t.Failed() {
			raw, _ := os.ReadFile(log.Name())
			s.t.Logf("%s ends with:\n%s", filepath.Base(path), raw[max(0, len(raw)-2000):])
		}
	})
	return cmd
}

// stop kills a program, if that has not been done, and waits for its end.
func stop(cmd *exec.Cmd) {
	if cmd.ProcessState == nil {
		_ = cmd.Process.Signal(syscall.SIGKILL)
		_ = cmd.Wait()
	}
}

// until waits for something that must come.
func until(t *testing.T, what string, ok func() bool) {
	t.Helper()
	for end := time.Now().Add(2 * time.Minute); !ok(); time.Sleep(50 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("%s: did not happen", what)
		}
	}
}

// FreePorts returns so many addresses of this host that nobody listens on, each a host:port.
// On Linux no connection begins at that host, which could take the port before it is used.
func FreePorts(t *testing.T, n int) []string {
	t.Helper()
	host := "127.0.0.1"
	if runtime.GOOS == "linux" {
		host = "127.0.0.2"
	}
	out := make([]string, n)
	for i := range out {
		l, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", net.JoinHostPort(host, "0"))
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = l.Close() }() // once there are all, so that they differ
		out[i] = l.Addr().String()
	}
	return out
}
