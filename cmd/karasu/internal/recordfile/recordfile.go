// Package recordfile reads and writes files of signed records. It checks a file's framing and
// checksum; the daemon checks the records. docs/reference/wire-format.md defines the format, and
// every later release must read version 1.
package recordfile

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/dustin/go-humanize"

	"github.com/karasu-project/karasu/store/commons"
)

// Why a file is rejected.
var (
	// ErrFormat means that it is some other kind of file.
	ErrFormat = errors.New("not a Karasu record file")
	// ErrVersion means that a newer release wrote it.
	ErrVersion = errors.New("unsupported version of the record file format")
	// ErrDamaged means that it is truncated or was changed.
	ErrDamaged = errors.New("the file is damaged")
	// ErrTooLarge means that it exceeds [MaxBytes] or [MaxRecords].
	ErrTooLarge = errors.New("the file is too large")
)

const (
	// MaxBytes is twice the quota of one organisation, whose records a file holds.
	MaxBytes = 64 << 20
	// MaxRecords is twice that quota's number of records.
	MaxRecords = 16384

	// A file begins with the line "karasu-records 1".
	magic   = "karasu-records "
	version = 1
	// lengthSize is the size of the big-endian length before each envelope. A length of 0 ends the list.
	lengthSize = 4
)

func header() string { return magic + strconv.Itoa(version) + "\n" }

// Write writes a file of envelopes. It rejects what [Read] would reject, before writing anything.
func Write(w io.Writer, envelopes [][]byte) error {
	size := len(header()) + lengthSize + sha256.Size
	for i, envelope := range envelopes {
		if len(envelope) == 0 || len(envelope) > commons.MaxEnvelope {
			return fmt.Errorf("record %d has %d bytes, but must have 1 to %d", i+1, len(envelope), commons.MaxEnvelope)
		}
		size += lengthSize + len(envelope)
	}
	if size > MaxBytes || len(envelopes) > MaxRecords {
		return tooLarge()
	}
	sum := sha256.New()
	// A bufio.Writer keeps its first error for Flush.
	out := bufio.NewWriter(io.MultiWriter(w, sum))
	_, _ = out.WriteString(header())
	for _, envelope := range envelopes {
		_, _ = out.Write(binary.BigEndian.AppendUint32(nil, uint32(len(envelope))))
		_, _ = out.Write(envelope)
	}
	_, _ = out.Write(make([]byte, lengthSize))
	if err := out.Flush(); err != nil {
		return err
	}
	_, err := w.Write(sum.Sum(nil))
	return err
}

// Check reads a whole file and returns its number of records.
func Check(r io.Reader) (records int, err error) {
	err = Read(r, func([]byte) error {
		records++
		return nil
	})
	return records, err
}

// Read calls each with every envelope, which it may keep. The checksum is at the end, so call
// [Check] first if a damaged file must have no effect.
func Read(r io.Reader, each func(envelope []byte) error) error {
	in := bufio.NewReader(r)
	if err := checkHeader(in); err != nil {
		return err
	}
	sum := sha256.New()
	summed := io.TeeReader(in, sum)
	if _, err := io.CopyN(io.Discard, summed, int64(len(header()))); err != nil {
		return err
	}
	size := len(header()) + lengthSize + sha256.Size
	for n := 1; ; n++ {
		envelope, err := readEnvelope(summed)
		if err != nil {
			return fmt.Errorf("at record %d: %w", n, err)
		}
		if envelope == nil {
			return checkEnd(in, sum.Sum(nil))
		}
		size += lengthSize + len(envelope)
		if size > MaxBytes || n > MaxRecords {
			return tooLarge()
		}
		if err := each(envelope); err != nil {
			return err
		}
	}
}

// checkHeader examines the first line without consuming it.
func checkHeader(in *bufio.Reader) error {
	const longest = len(magic) + 8
	start, err := in.Peek(longest)
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	line, _, complete := strings.Cut(string(start), "\n")
	digits, isOurs := strings.CutPrefix(line, magic)
	found, notNumber := strconv.ParseUint(digits, 10, 32)
	switch {
	case !isOurs:
		return fmt.Errorf("%w; karasu records export writes one", ErrFormat)
	case complete && line+"\n" == header():
		return nil
	case complete && notNumber == nil && found > version:
		return fmt.Errorf("%w: it has version %d, and this release reads version %d; upgrade Karasu", ErrVersion, found, version)
	case strings.HasSuffix(line, "\r"):
		return damaged("its line ends were converted, as if it were text")
	}
	return damaged("its first line is incomplete")
}

// readEnvelope returns nil at the end of the list.
func readEnvelope(r io.Reader) ([]byte, error) {
	var prefix [lengthSize]byte
	if err := readFull(r, prefix[:]); err != nil {
		return nil, err
	}
	length := binary.BigEndian.Uint32(prefix[:])
	if length == 0 {
		return nil, nil
	}
	if length > commons.MaxEnvelope {
		return nil, damaged(fmt.Sprintf("a record claims %d bytes, and the maximum is %d", length, commons.MaxEnvelope))
	}
	envelope := make([]byte, length)
	return envelope, readFull(r, envelope)
}

func checkEnd(in *bufio.Reader, want []byte) error {
	got := make([]byte, sha256.Size)
	if err := readFull(in, got); err != nil {
		return err
	}
	if !bytes.Equal(got, want) {
		return damaged("its checksum does not match")
	}
	_, err := in.ReadByte()
	if err == nil {
		return damaged("there is data after its end")
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

func readFull(r io.Reader, into []byte) error {
	_, err := io.ReadFull(r, into)
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return damaged("it ends too early")
	}
	return err
}

func damaged(how string) error {
	return fmt.Errorf("%w: %s; copy or export it again", ErrDamaged, how)
}

func tooLarge() error {
	return fmt.Errorf("%w: the maximum is %s and %s records", ErrTooLarge, humanize.IBytes(MaxBytes), humanize.Comma(MaxRecords))
}
