package clitest

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

// Terminal is a pseudo-terminal that records what it shows.
type Terminal struct {
	// File is the end to which programs write. They can also open it by its name.
	File   *os.File
	screen *os.File
	shown  chan []byte
}

// OpenTerminal returns a terminal with a number of columns. The caller must close it.
func OpenTerminal(width int) (*Terminal, error) {
	screen, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		return nil, err
	}
	fd := int(screen.Fd())
	number, err := unix.IoctlGetInt(fd, unix.TIOCGPTN)
	unlockErr := unix.IoctlSetPointerInt(fd, unix.TIOCSPTLCK, 0)
	sizeErr := unix.IoctlSetWinsize(fd, unix.TIOCSWINSZ, &unix.Winsize{Row: 24, Col: uint16(width)})
	if err := errors.Join(err, unlockErr, sizeErr); err != nil {
		return nil, errors.Join(err, screen.Close())
	}
	file, err := os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		return nil, errors.Join(err, screen.Close())
	}
	t := &Terminal{File: file, screen: screen, shown: make(chan []byte, 1)}
	go func() {
		raw, _ := io.ReadAll(screen) // Linux reports the end as an error
		t.shown <- raw
	}()
	return t, nil
}

// Type enters text, which a program can read later.
func (t *Terminal) Type(text string) error {
	_, err := t.screen.WriteString(text)
	return err
}

// Close waits until no program has the terminal open, and returns all that it has shown.
func (t *Terminal) Close() (shown string, err error) {
	err = t.File.Close()
	shown = strings.ReplaceAll(string(<-t.shown), "\r\n", "\n")
	return shown, errors.Join(err, t.screen.Close())
}
