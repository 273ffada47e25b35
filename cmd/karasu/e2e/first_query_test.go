package e2e

import (
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"time"
)

// distantAddress returns an address of the organisation's daemon at which each connection is slow to open.
func (o *organisation) distantAddress() string {
	o.t.Helper()
	const delay = 500 * time.Millisecond
	s := o.status()
	port := strings.Split(s.Addresses[0], "/")[4]
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		o.t.Fatal(err)
	}
	o.t.Cleanup(func() { _ = listener.Close() })
	forward := func(to, from net.Conn) {
		_, _ = io.Copy(to, from) // either side may hang up
		_ = to.Close()
	}
	go func() {
		for in, err := listener.Accept(); err == nil; in, err = listener.Accept() {
			time.Sleep(delay)
			if out, err := net.Dial("tcp", "127.0.0.1:"+port); err == nil {
				go forward(out, in)
				go forward(in, out)
			}
		}
	}()
	_, front, _ := strings.Cut(listener.Addr().String(), ":")
	return fmt.Sprintf("/ip4/127.0.0.1/tcp/%s/p2p/%s", front, s.PeerID)
}

func TestTheFirstQueryAfterJoiningHasTheRecords(t *testing.T) {
	if testing.Short() {
		t.Skip("starts daemons")
	}
	hub := newOrganisation(t, "acme", "role = \"hub\"\n")
	hub.start()
	hub.must("import", "csv", manualRoot+"/scripts/examples/acme-runs.csv")
	hub.must("share", "publish")
	for query, want := range map[string]string{
		"topics":             "aws-ec2/spark/kmeans",
		"topics show kmeans": "The newest record of the listed organisations",
		"records list":       "run_summary",
		"recommend --infrastructure aws-ec2 --framework spark --algorithm kmeans --input 20GB": "1 kmeans job of acme",
	} {
		member := newHome(t, "globex")
		member.must("init", "--personal")
		t.Cleanup(func() { member.must("daemon", "--stop") })
		member.must("join", hub.distantAddress(), "--org", "globex", "--yes")
		if answer := member.must(strings.Fields(query)...); !strings.Contains(answer, want) {
			t.Errorf("karasu %s lacks %q:\n%s", query, want, answer)
		}
	}
}
