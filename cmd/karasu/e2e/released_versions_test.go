package e2e

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/karasu-project/karasu/cmd/karasu/internal/clitest"
)

// release is a version of Karasu. scripts/compat/build puts its binary in $KARASU_RELEASED/VERSION.
type release struct {
	version string
	// isKept is true if a test has no such binary, and gets what the release did from [used].
	isKept bool
}

var versions = []string{
	"0.1.0", "0.2.0", "0.3.0", "0.4.0", "0.5.0", "0.6.0", "0.7.0", "0.8.0",
	"0.9.0", "0.10.0", "0.11.0", "0.12.0", "0.13.0", "0.14.0", "0.15.0", "0.16.0", "0.17.0",
}

const (
	// lastMigrated is the latest release whose homes have an earlier format than today's. Raise it with the first new
	// migration after a release.
	lastMigrated = "0.16.0"
	// firstWithKeptSizes is the first release whose sizes are compared by value, and all of whose own tests keep their homes.
	firstWithKeptSizes = "0.16.0"
)

// Otherwise make compat would find no binary of the release that the tests take for the latest, and skip them.
func TestTheListedReleasesAreThoseThatAreBuilt(t *testing.T) {
	script, err := os.ReadFile(filepath.Join(manualRoot, "scripts/compat/build"))
	if err != nil {
		t.Fatal(err)
	}
	var built []string
	for _, match := range regexp.MustCompile(`(\d+\.\d+\.\d+):[0-9a-f]{7}`).FindAllStringSubmatch(string(script), -1) {
		built = append(built, match[1])
	}
	if slices.Reverse(built); !slices.Equal(built, versions) {
		t.Errorf("scripts/compat/build has the releases %q, and the tests have %q", built, versions)
	}
}

// isLatest reports whether programs and peers of a release must still work.
func (r release) isLatest() bool { return r.version == versions[len(versions)-1] }

// isBefore reports whether a release is older than a version. As strings, 0.10.0 would be older than 0.4.0.
func (r release) isBefore(version string) bool {
	return clitest.CompareVersions(r.version, version) < 0
}

// needsMigration reports whether today's first start changes the format of a release's home.
func (r release) needsMigration() bool { return clitest.CompareVersions(r.version, lastMigrated) <= 0 }

func versionsAfter(version string) []string { return versions[slices.Index(versions, version)+1:] }

// andLater returns some versions, and every release after the last of them. A test that keeps the homes of these fails
// after each release until make homes has written its archive.
func andLater(kept ...string) []string { return slices.Concat(kept, versionsAfter(kept[len(kept)-1])) }

// releaseTest gets a home that the release's binary has initialised and runs on.
type releaseTest func(*testing.T, release, *organisation)

// sinceRelease runs a test for the releases from a version on. Without their binaries, it runs for those whose homes
// are kept, and the test must then call [used].
func sinceRelease(t *testing.T, version string, test releaseTest, kept ...string) {
	t.Helper()
	withReleases(t, andLater(version), kept, test)
}

// withKeptRelease is [sinceRelease] for what only one release did.
func withKeptRelease(t *testing.T, version string, test releaseTest) {
	t.Helper()
	withReleases(t, []string{version}, []string{version}, test)
}

// withRelease is [withKeptRelease] for a test of an early release that only make compat-all runs.
func withRelease(t *testing.T, version string, test releaseTest) {
	t.Helper()
	if r := (release{version: version}); !r.isBefore(firstWithKeptSizes) {
		t.Fatalf("CI runs this test only while %s is the latest release, so use withKeptRelease", version)
	}
	withReleases(t, []string{version}, nil, test)
}

// withLatestRelease is [sinceRelease] for programs and live peers, of which only the latest release's are supported.
func withLatestRelease(t *testing.T, test releaseTest) {
	t.Helper()
	withReleases(t, versions[len(versions)-1:], nil, test)
}

// withMigratedReleases is [sinceRelease] for those releases whose homes need a migration.
func withMigratedReleases(t *testing.T, since string, test releaseTest, kept ...string) {
	t.Helper()
	withReleases(t, versions[slices.Index(versions, since):slices.Index(versions, lastMigrated)+1], kept, test)
}

// withLastMigratedRelease runs a test of how a release's binary treats a later format. CI runs it from the first
// change of the format until the next release, which is as long as that format can change.
func withLastMigratedRelease(t *testing.T, test releaseTest) {
	t.Helper()
	withReleases(t, []string{lastMigrated}, nil, test)
}

// withUnmigratedReleases runs a test for the binaries of the releases that have today's format, if there are any.
func withUnmigratedReleases(t *testing.T, test releaseTest) {
	t.Helper()
	withReleases(t, versionsAfter(lastMigrated), nil, test)
}

// chooseReleases returns those for which a test runs now. make compat builds only the latest, and make compat-all every one.
func chooseReleases(t *testing.T, all, kept []string) (chosen []release) {
	hasBinaries, requiresAll := os.Getenv("KARASU_RELEASED") != "", os.Getenv("KARASU_ALL_RELEASES") != ""
	if !hasBinaries && len(kept) > 0 && !clitest.HasTestClock(binary) {
		// scripts/allowed-skips.txt does not accept this message, so that CI fails.
		t.Skip("the kept homes need the test clock, which only a binary for Linux on amd64 with the build tag testclock has")
	}
	for _, version := range all {
		_, err := os.Stat(programOf(version))
		isBuilt, hasArchive := err == nil, slices.Contains(kept, version)
		switch {
		case *keepsHomes && !hasArchive: // there is nothing to write
		case hasBinaries && (isBuilt || requiresAll):
			chosen = append(chosen, release{version: version})
		case !hasBinaries && hasArchive:
			chosen = append(chosen, release{version: version, isKept: true})
		}
	}
	if len(chosen) == 0 {
		t.Skip("needs a release's binary: run make compat, or make compat-all for an earlier release")
	}
	return chosen
}

func programOf(version string) string {
	return filepath.Join(os.Getenv("KARASU_RELEASED"), version, "karasu")
}

func withReleases(t *testing.T, all, kept []string, test releaseTest) {
	t.Helper()
	chosen := chooseReleases(t, all, kept)
	t.Parallel()
	for _, r := range chosen {
		t.Run(r.version, func(t *testing.T) {
			if _, err := os.Stat(archiveOf(t)); err == nil && *keepsHomes {
				t.Skip("its homes are kept already")
			}
			t.Parallel()
			o := newHome(t, "released")
			if !r.isKept {
				o.program = programOf(r.version)
			}
			o.must("init", "--org", "released", "--local", "--listen", "/ip4/127.0.0.1/tcp/0")
			test(t, r, o)
		})
	}
}
