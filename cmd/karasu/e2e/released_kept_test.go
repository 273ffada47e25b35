package e2e

import (
	"archive/tar"
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/klauspost/compress/zstd"
)

// A test of an upgrade has two parts: a release uses a home, and the working tree opens it. What the first part leaves
// is kept in testdata/homes for some releases, so that the second part runs without their binaries.

var keepsHomes = flag.Bool("keep-homes", false, "write the archives that testdata/homes lacks, as make homes does")

// maxArchiveBytes keeps the repository small.
const maxArchiveBytes = 200_000

// notesFile is the entry of an archive that has its [keptNotes].
const notesFile = "notes.json"

// keptNotes are what an archive has beside its folders.
type keptNotes[T any] struct {
	Made time.Time
	// Reported is what the release itself has answered.
	Reported T
}

// archiveOf returns the path of a test's kept homes, such as testdata/homes/SpooledReports-0.2.0.tar.zst.
func archiveOf(t *testing.T) string {
	return filepath.Join("testdata", "homes", strings.ReplaceAll(strings.TrimPrefix(t.Name(), "TestReleased"), "/", "-")+".tar.zst")
}

// used runs the part of a test in which a release uses some homes, and returns what that part reports. For a kept
// release, it reads both from the test's archive instead, and sets the clock to the time at which that was made.
// Either way, the homes' daemons are then stopped, and their program is that of the working tree.
//
// An archive has the folder around each home, with any backup in it. A home that has had peers remembers their
// ports, and therefore needs a namespace.
func used[T any](r release, use func() T, homes ...*organisation) T {
	t := homes[0].t
	t.Helper()
	var notes keptNotes[T]
	if !r.isKept {
		notes.Reported = use()
	}
	for _, o := range homes {
		o.stopIfRunning()
		o.program = binary
	}
	var err error
	switch {
	case r.isKept:
		err = unpack(archiveOf(t), homes, &notes)
		setClock(t, notes.Made)
	case *keepsHomes:
		notes.Made = time.Now().UTC()
		if err = pack(archiveOf(t), homes, notes); err == nil {
			t.Skip("wrote", archiveOf(t))
		}
	}
	if err != nil {
		t.Fatalf("%s: %v", archiveOf(t), err)
	}
	return notes.Reported
}

// usedBy is [used] for a release that reports nothing.
func usedBy(r release, use func(), homes ...*organisation) {
	homes[0].t.Helper()
	used(r, func() any { use(); return nil }, homes...)
}

func (o *organisation) stopIfRunning() {
	o.t.Helper()
	if o.cmd != nil {
		o.stop()
	}
}

// pack writes an archive with the notes, and with each home's surrounding folder under that home's name.
func pack(file string, homes []*organisation, notes any) error {
	if homes[0].t.Failed() {
		return errors.New("the release has failed its part of the test")
	}
	var packed bytes.Buffer
	compressor, err := zstd.NewWriter(&packed, zstd.WithEncoderLevel(zstd.SpeedBestCompression))
	if err != nil {
		return err
	}
	archive := tar.NewWriter(compressor)
	add := func(name string, content []byte) error {
		err := archive.WriteHeader(&tar.Header{Name: name, Mode: 0o600, Size: int64(len(content))})
		if err == nil {
			_, err = archive.Write(content)
		}
		return err
	}
	text, err := json.MarshalIndent(notes, "", "\t")
	errs := []error{err, add(notesFile, text)}
	for _, o := range homes {
		folder := os.DirFS(filepath.Dir(o.home))
		errs = append(errs, fs.WalkDir(folder, ".", func(path string, entry fs.DirEntry, err error) error {
			name := filepath.Join(filepath.Base(o.home), path)
			switch {
			case err != nil:
				return err
			case entry.IsDir():
				return archive.WriteHeader(&tar.Header{Name: name + "/", Mode: 0o700})
			case !entry.Type().IsRegular(): // sockets and pipes end with their processes
				return nil
			}
			content, err := fs.ReadFile(folder, path)
			return errors.Join(err, add(name, content))
		}))
	}
	if err := errors.Join(append(errs, archive.Close(), compressor.Close())...); err != nil {
		return err
	}
	if packed.Len() > maxArchiveBytes {
		return fmt.Errorf("it has %d bytes, and the limit is %d", packed.Len(), maxArchiveBytes)
	}
	return os.WriteFile(file, packed.Bytes(), 0o644)
}

// unpack replaces the homes by those that [pack] has written, and reads its notes.
func unpack(file string, homes []*organisation, notes any) error {
	packed, err := os.ReadFile(file)
	if err != nil {
		return fmt.Errorf("%w; make homes writes it", err)
	}
	decompressor, err := zstd.NewReader(bytes.NewReader(packed))
	if err != nil {
		return err
	}
	defer decompressor.Close()
	folders := map[string]string{}
	for _, o := range homes {
		folders[filepath.Base(o.home)] = filepath.Dir(o.home)
		if err := os.RemoveAll(o.home); err != nil {
			return err
		}
	}
	for archive := tar.NewReader(decompressor); ; {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		content, readErr := io.ReadAll(archive)
		if err := errors.Join(err, readErr); err != nil {
			return err
		}
		home, path, _ := strings.Cut(header.Name, "/")
		switch folder := folders[home]; {
		case header.Name == notesFile:
			err = json.Unmarshal(content, notes)
		case folder == "":
			err = fmt.Errorf("the test has no home for %s", header.Name)
		case header.Typeflag == tar.TypeDir:
			err = os.MkdirAll(filepath.Join(folder, path), 0o700)
		default:
			err = os.WriteFile(filepath.Join(folder, path), content, 0o600)
		}
		if err != nil {
			return err
		}
	}
}

// clockShifts has the seconds that [setClock] adds to the date, by test.
var clockShifts sync.Map

// setClock makes a time the present one for the daemons and commands that a test starts from now on.
func setClock(t *testing.T, now time.Time) {
	clockShifts.Store(t, now.Unix()-time.Now().Unix()+1) // rounded up, so that no stored time lies in the future
}

// commandLine returns the words that run the home's program in its place, and on its test's clock.
func (o *organisation) commandLine(args ...string) []string {
	var clock []string
	if shift, isShifted := clockShifts.Load(o.t); isShifted {
		clock = []string{"env", fmt.Sprint("KARASU_TEST_CLOCK_SHIFT=", shift)}
	}
	return slices.Concat(o.inside, clock, []string{o.program}, args)
}
