package cli

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"

	"golang.org/x/sys/unix"
)

const (
	// quitKeys are q, Ctrl-C and Ctrl-\.
	quitKeys = "qQ\x03\x1c"
	// keyPollMillis bounds how long restoring the terminal waits for the reader.
	keyPollMillis = 100
)

// onQuitKey calls quit when a quit key is pressed, until restore is called. It does nothing unless in is a terminal
// in whose foreground this process runs.
func onQuitKey(in io.Reader, quit func()) (restore func()) {
	f, ok := in.(*os.File)
	if !ok {
		return func() {}
	}
	fd := int(f.Fd())
	saved, err := unix.IoctlGetTermios(fd, getTermios)
	if err != nil {
		return func() {}
	}
	if group, err := unix.IoctlGetInt(fd, unix.TIOCGPGRP); err == nil && group != unix.Getpgrp() {
		return func() {} // Changing the terminal would stop a background job.
	}
	raw := *saved
	// Without ISIG, neither Ctrl-Z nor a second Ctrl-C can return to the shell before the terminal is restored.
	raw.Lflag &^= unix.ICANON | unix.ECHO | unix.ISIG
	raw.Cc[unix.VMIN], raw.Cc[unix.VTIME] = 1, 0
	if unix.IoctlSetTermios(fd, setTermios, &raw) != nil {
		return func() {}
	}
	ctx, stop := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		readUntilQuit(ctx, fd)
		quit()
	}()
	return func() {
		stop()
		<-done
		_ = unix.IoctlSetTermios(fd, setTermios, saved) // This fails only if the terminal is gone.
	}
}

// readUntilQuit returns on a quit key, when the terminal is closed, or when ctx ends.
func readUntilQuit(ctx context.Context, fd int) {
	keys := make([]byte, 64)
	for ctx.Err() == nil {
		// Unlike poll, select supports terminals on macOS.
		var readable unix.FdSet
		readable.Set(fd)
		timeout := unix.NsecToTimeval(keyPollMillis * 1e6)
		n, err := unix.Select(fd+1, &readable, nil, nil, &timeout)
		if errors.Is(err, unix.EINTR) || err == nil && n == 0 {
			continue
		}
		if err == nil {
			n, err = unix.Read(fd, keys)
		}
		if err != nil || n == 0 || bytes.ContainsAny(keys[:n], quitKeys) {
			return
		}
	}
}
