package datasync

import (
	"bufio"
	"io"
	"strconv"
)

// encoder writes the parts of commands. A write error is reported by the next Flush of w.
type encoder struct{ w *bufio.Writer }

func (e encoder) header(prefix byte, n int64) {
	e.w.Write(append(strconv.AppendInt(append(e.w.AvailableBuffer(), prefix), n, 10), '\r', '\n'))
}

func (e encoder) lineEnd() { e.w.WriteString("\r\n") }

func (e encoder) bytes(arg []byte) {
	e.header('$', int64(len(arg)))
	e.w.Write(arg)
	e.lineEnd()
}

func (e encoder) text(arg string) {
	e.header('$', int64(len(arg)))
	e.w.WriteString(arg)
	e.lineEnd()
}

func (e encoder) number(n int64) {
	var buf [20]byte
	digits := strconv.AppendInt(buf[:0], n, 10)
	e.header('$', int64(len(digits)))
	e.w.Write(append(append(e.w.AvailableBuffer(), digits...), '\r', '\n'))
}

func (e encoder) blob(b *blob) error {
	if b.file == nil {
		e.bytes(b.memory)
		return nil
	}
	e.header('$', b.size)
	_, err := io.Copy(e.w, b.reader())
	e.lineEnd()
	return err
}
