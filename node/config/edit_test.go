package config

import (
	"errors"
	"os"
	"strings"
	"testing"
)

func TestEdit(t *testing.T) {
	const head, line = "organisation = 'acme' # kept\n", "subscribe = [\"a/*/*\"]\n"
	for before, want := range map[string]string{
		"":                              "\n[network]\n" + line,
		"[network]\n# subscribe = []\n": "[network]\n" + line + "# subscribe = []\n",
		"[ network ] # x\r\nsubscribe = [\r\n 'b/*/*', # ]\r\n]\r\ndht = false\r\n": "[ network ] # x\r\n" + line + "dht = false\r\n",
		"network = {subscribe = []}\n": "",
	} {
		h := Home{ConfigDir: t.TempDir()}
		if err := os.WriteFile(h.ConfigFile(), []byte(head+before), 0o600); err != nil {
			t.Fatal(err)
		}
		edit, err := h.PrepareEdit(Setting{"network", "subscribe", []string{"a/*/*"}})
		if (err != nil) != (want == "") {
			t.Fatalf("%q: %v", before, err)
		} else if err != nil {
			continue
		}
		if err := edit.Write(); err != nil {
			t.Fatal(err)
		}
		got, _ := os.ReadFile(h.ConfigFile())
		backup, _ := os.ReadFile(h.ConfigFile() + ".bak")
		if string(got) != head+want || string(backup) != head+before {
			t.Errorf("%q became %q, backup %q", before, got, backup)
		}
	}
}

func TestAStaleEditIsNotWritten(t *testing.T) {
	h := Home{ConfigDir: t.TempDir()}
	err := os.WriteFile(h.ConfigFile(), []byte("organisation = 'acme'\n"), 0o600)
	waiting, waitingErr := h.PrepareEdit(Setting{"network", "subscribe", []string{"a/*/*"}})
	other, otherErr := h.PrepareEdit(Setting{"network", "subscribe", []string{"b/*/*"}})
	if err := errors.Join(err, waitingErr, otherErr, other.Write()); err != nil {
		t.Fatal(err)
	}
	err = waiting.Write()
	if text, _ := os.ReadFile(h.ConfigFile()); err == nil || !strings.Contains(string(text), "b/*/*") {
		t.Errorf("the stale edit returned %v and left:\n%s", err, text)
	}
}
