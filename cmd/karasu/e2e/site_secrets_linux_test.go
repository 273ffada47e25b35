package e2e

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"path/filepath"
	"strings"
	"testing"
)

const (
	mark        = "Zq7MARK"
	cloudLabels = " --infrastructure aws-ec2 --framework spark --algorithm sort "
	searchOfETL = "search run --job etl --machine-types c5.xlarge --nodes 1,2,4 --max-runs 2" + cloudLabels
	markedETL   = " -- sh etl.sh {nodes} --conf fs.azure.account.key.store=" + mark
	etlScript   = `echo "$@ $SECRET"; echo "$SECRET" >&2; echo $((60 + 2400 / $1)) >$KARASU_RUNTIME_FILE`
)

// backupText returns the uncompressed content of a new backup.
func (o *organisation) backupText() string {
	file := filepath.Join(o.t.TempDir(), "home.tar.gz")
	o.must("backup", file)
	return gunzip(o.t, file)
}

// watchedAPI returns the URL of a proxy for a daemon's API, which fails the test if a request has the mark.
func (o *organisation) watchedAPI() string {
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: o.listener("serving the API")})
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(body))
		head, _ := httputil.DumpRequest(r, false)
		isPlain := r.Header.Get("Content-Encoding") == "" && strings.HasSuffix(r.Header.Get("Content-Type"), "proto")
		if bytes.Contains(append(head, body...), []byte(mark)) || !isPlain {
			o.t.Errorf("%s has the mark, or its encoding could hide it: %.300q", r.URL.Path, body)
		}
		proxy.ServeHTTP(w, r)
	}))
	o.t.Cleanup(server.Close)
	return server.URL
}

// A site's pages are made from what it stores, so the backup stands for them.
func TestASiteGetsNoArgumentEnvironmentOrOutput(t *testing.T) {
	t.Parallel()
	w := newWorkplace(t, newLocalHome(t, "uni", ""), strings.Replace(shortScript, "; sleep .1", ` "on $SECRET"; sleep .1`, 1)).atSite()
	w.person = w.with("KARASU_API=" + w.daemon.watchedAPI()).with("SECRET=" + mark)
	writeFile(t, w.folder, "etl.sh", etlScript)
	writeFile(t, w.folder, "bad.sh", "echo $SECRET >$KARASU_RUNTIME_FILE")
	writeFile(t, w.folder, "flat.sh", "#!/bin/bash\n#SBATCH --ntasks=2\necho $SECRET; echo 900 >$ELAPSED")

	w.types(searchOfETL+markedETL, "", 0, "in 2 trials")
	w.types(searchOfETL+"--json -- sh etl.sh {nodes}", "", 0, `"measured_command"`, mark)
	w.elsewhere().types(searchOfETL+"-- sh etl.sh {nodes}", "", 0, "another command, which this machine has not kept")
	w.types("run --job etl"+markedETL, "", 0, mark)
	w.types("run --job etl -- ./"+mark+" {nodes}", "", 127)
	w.types("search run --job bad --machine-types c5.xlarge"+cloudLabels+"-- sh bad.sh {nodes}", "", 1, mark)
	w.types("run --job etl -- sh bad.sh {nodes}", "", 0, mark)
	flat := " -- sbatch --comment=" + mark + " --output=" + mark + ".out flat.sh"
	w.types("search run --job flat --algorithm solver --efficiency 70%"+flat, "", 0, "may not show how the program scales")
	w.types("run --job flat"+flat, "", 0)
	w.types("search run --job md --algorithm solver --efficiency 40% --trial-time 5s --max-runs 1 --yes"+submitMD, "", 0, "on "+mark)

	if kept := w.daemon.backupText() + w.daemon.log.String(); strings.Contains(kept, mark) || !strings.Contains(kept, "Fingerprint") {
		t.Error("the site's backup or log has the mark, or lacks the logbooks")
	}
}

func TestReleasedCommandLinesAreErased(t *testing.T) {
	withRelease(t, "0.9.0", testStoredCommandLines)
}

func testStoredCommandLines(t *testing.T, _ release, site *organisation) {
	released := site.program
	w := newWorkplace(t, site, "").atSite()
	w.program = released
	writeFile(t, w.folder, "etl.sh", etlScript)
	w.line(searchOfETL + markedETL)
	if !strings.Contains(site.backupText(), mark) {
		t.Fatal("the release has stored no command line")
	}
	w.upgradeSite()
	for scopes, want := range map[string]bool{"read": false, "report": false, "read,report": true} {
		var got struct {
			Logbook struct {
				Setup  struct{ MeasuredCommand []byte }
				Trials []struct{ Details []byte }
			}
		}
		token := site.must("token", "create", strings.ReplaceAll(scopes, ",", "-"), "--scope", scopes)
		code := call(t, site.listener("serving the API"), token, "TrialService/GetLogbook", object{"job": "user:ada/etl"}, &got)
		text := got.Logbook.Setup.MeasuredCommand
		for _, trial := range got.Logbook.Trials {
			text = append(text, trial.Details...)
		}
		if code != http.StatusOK || (len(text) > 0) != want || bytes.Contains(text, []byte(mark)) {
			t.Errorf("a token with %s gets %d: %s", scopes, code, text)
		}
	}
	for _, after := range []string{"the upgrade", "a search by the release's command"} {
		if strings.Contains(site.backupText(), mark) {
			t.Errorf("the text is stored after %s", after)
		}
		w.program = binary
		w.types(searchOfETL+"--json -- sh etl.sh {nodes}", "", 0, `"measured_command"`, mark)
		w.program = released
		if out := w.line(searchOfETL + "--json" + markedETL); strings.Contains(out, `"measured_command"`) {
			t.Errorf("the same command counts as changed:\n%s", out)
		}
		w.line(searchOfETL + "--restart" + markedETL)
	}
}

func TestReleasedSpoolMovesWithoutItsCommand(t *testing.T) {
	withRelease(t, "0.8.0", func(t *testing.T, _ release, site *organisation) {
		w := newWorkplace(t, site, "").atSite()
		w.program = site.program
		writeFile(t, w.folder, "etl.sh", etlScript)
		w.line(searchOfETL + markedETL)
		w.upgradeSite()
		w.program = binary
		w.types("doctor", "", 1, "a backup lacks it: etl")
		w.line("recommend --job etl --format env")
		if _, errs, _ := w.run("doctor"); strings.Contains(errs, "a backup lacks it") {
			t.Errorf("the spool has not moved: %s", errs)
		}
		w.types(searchOfETL+"--json -- sh etl.sh {nodes}", "", 0, `"measured_command"`, mark)
		if strings.Contains(site.backupText(), mark) {
			t.Error("the site has the command line")
		}
	})
}
