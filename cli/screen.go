package cli

import (
	"fmt"
	"io"
	"os"
	"strings"

	"golang.org/x/sys/unix"

	"clusternode/internal/encoding/safetext"
)

// screen is a terminal on which a text is shown that changes. It has the other page of the terminal, so that what was there before comes
// back at the end.
type screen struct {
	out  io.Writer
	last string
}

const (
	enterScreen = "\x1b[?1049h\x1b[?25l\x1b[?7l" // the other page, no cursor, no line goes on in the next one
	leaveScreen = "\x1b[?7h\x1b[?25h\x1b[?1049l"
)

func openScreen(out io.Writer) *screen {
	fmt.Fprint(out, enterScreen)
	return &screen{out: out}
}

// draw writes over what is there, in one piece: nothing flickers.
func (s *screen) draw(text string) {
	text = safetext.Lines(text)
	s.last = text
	text = strings.TrimSuffix(cut(text, s.rows()), "\n")
	fmt.Fprint(s.out, "\x1b[H", strings.ReplaceAll(text, "\n", "\x1b[K\n"), "\x1b[K\x1b[J")
}

// rows is how many lines there is room for, 0 if nobody knows.
func (s *screen) rows() int {
	f, ok := s.out.(*os.File)
	if !ok {
		return 0
	}
	size, err := unix.IoctlGetWinsize(int(f.Fd()), unix.TIOCGWINSZ)
	if err != nil {
		return 0
	}
	return int(size.Row)
}

// cut leaves out lines that have no room, and says so.
func cut(text string, rows int) string {
	lines := strings.SplitAfter(strings.TrimSuffix(text, "\n"), "\n")
	if rows <= 0 || len(lines) <= rows {
		return text
	}
	return strings.Join(lines[:rows-1], "") + fmt.Sprintf("... %d more lines", len(lines)-rows+1)
}

// close gives the terminal back, with the last text on it.
func (s *screen) close() { fmt.Fprint(s.out, leaveScreen, s.last) }
