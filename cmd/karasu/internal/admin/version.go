package admin

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"strings"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/client"
)

// VersionCmd is the command karasu version.
type VersionCmd struct {
	JSON bool `name:"json" help:"Print JSON."`
}

// Run prints the version.
func (c VersionCmd) Run(a *cmdutil.App) error {
	if c.JSON {
		return cmdutil.WriteJSON(a.Stdout, map[string]string{"version": version(), "go": runtime.Version(), "platform": runtime.GOOS + "/" + runtime.GOARCH})
	}
	_, err := fmt.Fprintf(a.Stdout, "karasu %s (%s, %s/%s)\n", version(), runtime.Version(), runtime.GOOS, runtime.GOARCH)
	return err
}

// NewLevelCheck returns a check of a daemon's API level whose refusal names this program's version.
func NewLevelCheck() *client.LevelCheck { return &client.LevelCheck{Release: version()} }

// release is set by scripts/release/build through the linker.
var release string

// version is what the build recorded: a release's tag or the commit.
func version() string {
	if release != "" {
		return release
	}
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return devel
	}
	return versionOf(info)
}

// devel is the version of a build that does not say where it is from.
const devel = "(devel)"

// latestRelease is set by scripts/release/version, together with the Python package's and the chart's.
const latestRelease = "0.17.0"

// versionOf is the module's version, or, where the build has none, the commit.
func versionOf(info *debug.BuildInfo) string {
	if commit, cloneHasNoTags := strings.CutPrefix(info.Main.Version, "v0.0.0-"); cloneHasNoTags {
		return "v" + latestRelease + "+" + commit
	}
	if v := info.Main.Version; v != "" && v != devel {
		return v
	}
	set := map[string]string{}
	for _, s := range info.Settings {
		set[s.Key] = s.Value
	}
	revision := set["vcs.revision"]
	if revision == "" {
		return devel
	}
	v := "devel-" + revision[:min(12, len(revision))]
	if set["vcs.modified"] == "true" {
		v += "+dirty"
	}
	return v
}
