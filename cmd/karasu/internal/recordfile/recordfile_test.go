package recordfile

import (
	"bytes"
	"encoding/hex"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/store/commons"
)

func written(t testing.TB, envelopes ...[]byte) []byte {
	t.Helper()
	var file bytes.Buffer
	if err := Write(&file, envelopes); err != nil {
		t.Fatal(err)
	}
	return file.Bytes()
}

// The bytes of version 1 never change. The checksum is that of sha256sum.
func TestVersion1(t *testing.T) {
	sum, _ := hex.DecodeString("9fc10d1910af6b9d7864e44e3d0f722537962e7498369bf311c71c4efb31db56")
	want := append([]byte("karasu-records 1\n\x00\x00\x00\x02ab\x00\x00\x00\x01c\x00\x00\x00\x00"), sum...)
	if got := written(t, []byte("ab"), []byte("c")); !bytes.Equal(got, want) {
		t.Errorf("wrote %q, want %q", got, want)
	}
	if n, err := Check(bytes.NewReader(want)); n != 2 || err != nil {
		t.Errorf("read %d records (%v), want 2", n, err)
	}
}

func TestEveryTruncationAndFlippedByteIsRejected(t *testing.T) {
	file := written(t, []byte("first record"), []byte("second\nrecord"))
	for i := range file {
		flipped := slices.Clone(file)
		flipped[i] ^= 0x10
		for how, bad := range map[string][]byte{"truncated": file[:i], "changed": flipped} {
			_, err := Check(bytes.NewReader(bad))
			if !errors.Is(err, ErrDamaged) && !errors.Is(err, ErrFormat) {
				t.Errorf("%s at byte %d: error %v", how, i, err)
			}
		}
	}
}

// repeated is an endless list of envelopes.
type repeated struct {
	frame []byte
	at    int
}

func (r *repeated) Read(p []byte) (int, error) {
	n := copy(p, r.frame[r.at:])
	r.at = (r.at + n) % len(r.frame)
	return n, nil
}

func TestErrorsNameTheCause(t *testing.T) {
	file := string(written(t, []byte("record")))
	endless := func(frame string) io.Reader {
		return io.MultiReader(strings.NewReader(header()), &repeated{frame: []byte(frame)})
	}
	for name, c := range map[string]struct {
		file io.Reader
		is   error
		says string
	}{
		"empty":        {strings.NewReader(""), ErrFormat, "records export"},
		"a web page":   {strings.NewReader("<!doctype html>\n<title>Sign in</title>"), ErrFormat, "records export"},
		"newer":        {strings.NewReader("karasu-records 2\n"), ErrVersion, "upgrade"},
		"sent as text": {strings.NewReader(strings.ReplaceAll(file, "\n", "\r\n")), ErrDamaged, "line ends"},
		"two files":    {strings.NewReader(file + file), ErrDamaged, "after its end"},
		"huge record":  {endless("\xff"), ErrDamaged, "at record 1"},
		"many records": {endless("\x00\x00\x00\x01x"), ErrTooLarge, "16,384 records"},
		"many bytes":   {endless("\x00\x04\x00\x00" + strings.Repeat("x", commons.MaxEnvelope)), ErrTooLarge, "64 MiB"},
	} {
		if _, err := Check(c.file); !errors.Is(err, c.is) || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s: error %v, want %v with %q", name, err, c.is, c.says)
		}
	}
}

func TestWriteRejectsWhatCannotBeRead(t *testing.T) {
	for name, envelopes := range map[string][][]byte{
		"empty record": {nil},
		"huge record":  {make([]byte, commons.MaxEnvelope+1)},
		"many records": slices.Repeat([][]byte{{1}}, MaxRecords+1),
	} {
		var file bytes.Buffer
		if err := Write(&file, envelopes); err == nil || file.Len() > 0 {
			t.Errorf("%s: wrote %d bytes (%v)", name, file.Len(), err)
		}
	}
}

// FuzzRead checks that a file is either rejected with a reason, or is the only encoding of its records.
func FuzzRead(f *testing.F) {
	f.Add(written(f))
	f.Add(written(f, []byte("one"), []byte("two")))
	f.Add([]byte("karasu-records 01\n"))
	f.Fuzz(func(t *testing.T, file []byte) {
		var envelopes [][]byte
		err := Read(bytes.NewReader(file), func(envelope []byte) error {
			envelopes = append(envelopes, envelope)
			return nil
		})
		if err == nil {
			if again := written(t, envelopes...); !bytes.Equal(again, file) {
				t.Errorf("%q is written as %q", file, again)
			}
		} else if !slices.ContainsFunc([]error{ErrFormat, ErrVersion, ErrDamaged, ErrTooLarge}, func(known error) bool { return errors.Is(err, known) }) {
			t.Errorf("%q: unexplained error %v", file, err)
		}
	})
}
