package cli

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/yaml"

	"github.com/karasu-project/karasu/node/config"
)

// TestManifest: what scripts/kubernetes/controller.yaml runs are commands of this program, and
// its configuration is one of the daemon's.
func TestManifest(t *testing.T) {
	raw, err := os.ReadFile("../../../../scripts/kubernetes/controller.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var commands []string
	configured := false
	for text := range strings.SplitSeq(string(raw), "\n---\n") {
		asJSON, err := yaml.ToJSON([]byte(text))
		if err != nil {
			t.Fatal(err)
		}
		var o unstructured.Unstructured
		if err := o.UnmarshalJSON(asJSON); err != nil {
			t.Fatal(err)
		}
		containers, _, _ := unstructured.NestedSlice(o.Object, "spec", "template", "spec", "containers")
		first, _, _ := unstructured.NestedSlice(o.Object, "spec", "template", "spec", "initContainers")
		for _, c := range append(first, containers...) {
			args, _, _ := unstructured.NestedStringSlice(c.(map[string]any), "args")
			var into cli
			parser, err := newParser(&into, io.Discard, io.Discard)
			if err != nil {
				t.Fatal(err)
			}
			parsed, err := parser.Parse(args)
			if err != nil {
				t.Errorf("%s: %v", strings.Join(args, " "), err)
				continue
			}
			if into.Home != "/var/lib/karasu/home" {
				t.Errorf("%s is of the home %q", strings.Join(args, " "), into.Home)
			}
			commands = append(commands, parsed.Command())
		}
		if text, ok, _ := unstructured.NestedString(o.Object, "data", "config.toml"); ok {
			configured = true
			dir := t.TempDir()
			if err := os.WriteFile(filepath.Join(dir, "config.toml"), []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
			config, err := config.Load(config.Home{ConfigDir: dir, DataDir: dir, RuntimeDir: dir})
			if err != nil || config.API.TCP == "" {
				t.Errorf("configuration: API at %q, %v", config.API.TCP, err)
			}
		}
	}
	if got := strings.Join(commands, ", "); got != "init, daemon, elastic controller" || !configured {
		t.Errorf("it runs %s; configured: %t", got, configured)
	}
}
