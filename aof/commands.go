package aof

import (
	"fmt"
	"io"

	"clusternode/object"
	"clusternode/rdb"
	"clusternode/resp"
)

// CommandWriter writes keys as the commands that make them, as a rewrite without
// preamble does. Values are written as they are read: it keeps no more than 64 KiB
// and one element, and longer elements not at all. An error of the underlying
// writer is returned by all later calls.
//
// The commands are those of Redis 7.2, in its order, those of Redis 8.0 for hash
// field TTLs, and those of Redis 8.8 for extended streams. Some things have no
// command that brings them back: how often and when a key was used, and when the
// consumers of a stream were last seen. Redis loses them, too.
type CommandWriter struct {
	out    io.Writer
	w      resp.Writer // has what is not written yet
	pieces int         // bytes written since the last piece
	err    error
	mset   stringGroup
}

// NewCommandWriter writes to out, 64 KiB at a time.
func NewCommandWriter(out io.Writer) *CommandWriter {
	return &CommandWriter{out: out, w: resp.Writer{Buf: make([]byte, 0, bufferedUpTo+bufferedUpTo/4)}}
}

// Stamp writes the time of the data, in unix seconds (aof-timestamp-enabled).
func (w *CommandWriter) Stamp(unix int64) error {
	w.w.Buf = appendTime(w.w.Buf, unix)
	return w.err
}

// Function writes the code of a library.
func (w *CommandWriter) Function(code []byte) error {
	w.command(3, "FUNCTION", "LOAD")
	w.arg(code)
	return w.err
}

// Command writes a command that belongs to no database. Call it before the first key.
func (w *CommandWriter) Command(words ...string) error {
	w.command(len(words), words...)
	return w.err
}

// SelectDB begins a database.
func (w *CommandWriter) SelectDB(db int) error {
	w.endGroup()
	w.command(2, "SELECT")
	w.number(int64(db))
	return w.err
}

// Key writes a key with its value.
func (w *CommandWriter) Key(e rdb.Entry) error {
	switch e.Value.Type {
	case object.TypeString:
		w.command(3, "SET")
		w.arg(e.Key)
		w.arg(e.Value.Bytes)
	case object.TypeList:
		w.list(&e)
	case object.TypeSet:
		w.set(&e)
	case object.TypeZSet:
		w.zset(&e)
	case object.TypeHash:
		w.hash(&e)
	case object.TypeStream:
		w.stream(&e)
	default:
		w.registered(&e)
	}
	if e.ExpireAt != 0 {
		w.command(3, "PEXPIREAT")
		w.arg(e.Key)
		w.number(e.ExpireAt)
	}
	return w.err
}

// fail makes all later calls fail too, so that an output without the key is never completed.
func (w *CommandWriter) fail(key []byte, err error) {
	if w.err == nil {
		w.err = fmt.Errorf("key %.256q: %w", string(key), err)
	}
}

// EndPiece passes on what has been collected if that makes n bytes or more since it did so
// last, and reports whether it has. It is called between two keys.
func (w *CommandWriter) EndPiece(n int) bool {
	if w.pieces+len(w.w.Buf) < n {
		return false
	}
	w.endGroup()
	w.flush()
	w.pieces = 0
	return true
}

// Close passes on what has been collected. The underlying writer stays open.
func (w *CommandWriter) Close() error {
	w.endGroup()
	w.flush()
	return w.err
}

// command begins a command of n words, with the first of them.
func (w *CommandWriter) command(n int, words ...string) {
	w.w.Array(n)
	w.words(words...)
}

func (w *CommandWriter) words(words ...string) {
	for _, word := range words {
		w.w.BulkString(word)
	}
}

// arg writes a word of a command.
func (w *CommandWriter) arg(b []byte) {
	if len(b) < bufferedUpTo {
		w.w.Bulk(b)
		w.full()
		return
	}
	w.w.Buf = fmt.Appendf(w.w.Buf, "$%d\r\n", len(b))
	w.flush()
	w.write(b)
	w.w.Buf = append(w.w.Buf, "\r\n"...)
}

// number writes a word that is a number.
func (w *CommandWriter) number(n int64) { w.w.BulkInt(n) }

// full writes what has been collected if it is much.
func (w *CommandWriter) full() {
	if len(w.w.Buf) >= bufferedUpTo {
		w.flush()
	}
}

func (w *CommandWriter) flush() {
	w.write(w.w.Buf)
	w.w.Buf = w.w.Buf[:0]
}

func (w *CommandWriter) write(b []byte) {
	w.pieces += len(b)
	if w.err == nil && len(b) > 0 {
		_, w.err = w.out.Write(b)
	}
}
