package cli

import (
	"fmt"
	"io"
	"os"

	"golang.org/x/sys/unix"
)

// hideInput turns off the echo of in until restore is called. It does nothing if in is not a terminal.
func hideInput(in io.Reader) (restore func(), err error) {
	f, ok := in.(*os.File)
	if !ok {
		return func() {}, nil
	}
	fd := int(f.Fd())
	saved, err := unix.IoctlGetTermios(fd, getTermios)
	if err != nil { // A pipe or a file.
		return func() {}, nil
	}
	hidden := *saved
	hidden.Lflag = hidden.Lflag&^unix.ECHO | unix.ECHONL // Enter still ends the line of the prompt.
	if err := unix.IoctlSetTermios(fd, setTermios, &hidden); err != nil {
		return nil, fmt.Errorf("cannot turn off terminal echo to read the password: %w", err)
	}
	// Restoring fails only if the terminal is gone.
	return func() { _ = unix.IoctlSetTermios(fd, setTermios, saved) }, nil
}
