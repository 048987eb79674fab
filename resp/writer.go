package resp

import (
	"encoding/binary"
	"math/big"
	"math/bits"
	"slices"
	"strconv"
	"strings"
	"unsafe"

	"github.com/tidwall/redcon"
)

// Writer collects replies in the client's protocol version. It does no I/O:
// its owner sends Buf and empties it.
type Writer struct {
	Buf   []byte
	Proto int // 2 or 3
	// LastError is the text of the last error reply. Its owner clears it
	// before a command and looks after it, for statistics.
	LastError string
	// Limit, if not nil, bounds Buf. Slices of Buf are then valid only until the next append.
	Limit Limiter
	// Dropped counts the elements that Limit has refused. A reply during which it changes is
	// incomplete, and must be neither sent nor parsed. Offsets into Buf stay valid for truncating it.
	Dropped int
}

// OK appends "+OK".
func (w *Writer) OK() {
	if w.room(0) {
		w.Buf = redcon.AppendOK(w.Buf)
	}
}

// SimpleString appends "+text". Line ends in it become spaces.
func (w *Writer) SimpleString(text string) {
	if w.room(len(text)) {
		w.Buf = redcon.AppendString(w.Buf, oneLine(text))
	}
}

// Error appends "-text"; text begins with the error's code ("ERR ...").
func (w *Writer) Error(text string) {
	w.LastError = text
	if w.room(len(text)) {
		w.Buf = redcon.AppendError(w.Buf, oneLine(text))
	}
}

// oneLine replaces line ends: they would break the framing.
func oneLine(s string) string {
	if strings.IndexByte(s, '\n') < 0 && strings.IndexByte(s, '\r') < 0 {
		return s
	}
	return strings.NewReplacer("\r", " ", "\n", " ").Replace(s)
}

// Int appends an integer.
func (w *Writer) Int(n int64) {
	if !w.room(0) {
		return
	}
	if n >= 0 && n < 10 {
		w.Buf = append(w.Buf, ':', byte('0'+n), '\r', '\n')
		return
	}
	if at := len(w.Buf); n > 0 && n < 1e8 && cap(w.Buf)-at >= maxShortInt {
		w.Buf = w.Buf[:at+putShortInt(w.Buf[at:at+maxShortInt], uint64(n))]
		return
	}
	w.Buf = redcon.AppendInt(w.Buf, n)
}

// maxShortInt is the longest reply of putShortInt.
const maxShortInt = len(":12345678\r\n")

// putShortInt writes the reply of a number from 1 to 99,999,999 and returns its length. Such replies are most of what a pipeline
// of LPUSH writes. It finds all 8 digits at once: two halves of 4, then 4 parts of 2, then the digits, the first one in the
// lowest byte. Multiplications with a shift stand for divisions by 100 and by 10.
func putShortInt(b []byte, n uint64) int {
	v := n/10_000 | n%10_000<<32
	q := v * 10_486 >> 20 & 0x7f_0000_007f
	v = q | (v-100*q)<<16
	q = v * 103 >> 10 & 0x000f_000f_000f_000f
	v = q | (v-10*q)<<8
	zeros := bits.TrailingZeros64(v) / 8
	_ = b[maxShortInt-1]
	b[0] = ':'
	binary.LittleEndian.PutUint64(b[1:], (v|0x3030_3030_3030_3030)>>(8*zeros))
	b[9-zeros], b[10-zeros] = '\r', '\n'
	return 11 - zeros
}

// Bulk appends a bulk string.
func (w *Writer) Bulk(b []byte) {
	switch n := len(b); {
	case !w.room(n):
	case n < 10:
		w.Buf = append(append(append(w.Buf, '$', byte('0'+n), '\r', '\n'), b...), '\r', '\n')
	case n < 100:
		w.Buf = append(append(append(w.Buf, '$', byte('0'+n/10), byte('0'+n%10), '\r', '\n'), b...), '\r', '\n')
	case n >= longBulk:
		w.Buf = appendLongBulk(w.Buf, b)
	default:
		w.Buf = redcon.AppendBulk(w.Buf, b)
	}
}

// BulkString appends a bulk string.
func (w *Writer) BulkString(s string) { w.Bulk(unsafe.Slice(unsafe.StringData(s), len(s))) }

// BulkInt appends an integer as bulk string.
func (w *Writer) BulkInt(n int64) {
	var tmp [20]byte
	w.Bulk(strconv.AppendInt(tmp[:0], n, 10))
}

// Array opens an array of n replies.
func (w *Writer) Array(n int) { w.head('*', n) }

// head appends the line that opens an aggregate.
func (w *Writer) head(kind byte, n int) {
	switch {
	case !w.room(0):
	case uint(n) < 10:
		w.Buf = append(w.Buf, kind, byte('0'+n), '\r', '\n')
	default:
		w.Buf = append(strconv.AppendInt(append(w.Buf, kind), int64(n), 10), '\r', '\n')
	}
}

// Map opens a map of n pairs; RESP2 clients get an array of 2n.
func (w *Writer) Map(n int) { w.aggregate('%', n, 2*n) }

// Set opens a set of n members; RESP2 clients get an array.
func (w *Writer) Set(n int) { w.aggregate('~', n, n) }

// Push opens an out-of-band message of n replies; RESP2 clients get an array.
func (w *Writer) Push(n int) { w.aggregate('>', n, n) }

// Attribute opens n pairs of attributes for the reply that follows. RESP2 has
// none: the caller asks Proto first.
func (w *Writer) Attribute(n int) { w.aggregate('|', n, 2*n) }

func (w *Writer) aggregate(kind byte, n3, n2 int) {
	if w.Proto < 3 {
		kind, n3 = '*', n2
	}
	w.head(kind, n3)
}

// Null appends the null of a missing value: "$-1" or "_".
func (w *Writer) Null() {
	if !w.room(0) {
		return
	}
	if w.Proto < 3 {
		w.Buf = append(w.Buf, "$-1\r\n"...)
		return
	}
	w.Buf = append(w.Buf, "_\r\n"...)
}

// NullArray appends the null of a missing array: "*-1" or "_".
func (w *Writer) NullArray() {
	if !w.room(0) {
		return
	}
	if w.Proto < 3 {
		w.Buf = append(w.Buf, "*-1\r\n"...)
		return
	}
	w.Buf = append(w.Buf, "_\r\n"...)
}

// Bool appends a boolean; RESP2 clients get 1 or 0.
func (w *Writer) Bool(v bool) {
	switch {
	case w.Proto < 3 && v:
		w.Int(1)
	case w.Proto < 3:
		w.Int(0)
	case !w.room(0):
	case v:
		w.Buf = append(w.Buf, "#t\r\n"...)
	default:
		w.Buf = append(w.Buf, "#f\r\n"...)
	}
}

// Double appends a double; RESP2 clients get a bulk string.
func (w *Writer) Double(f float64) {
	var tmp [32]byte
	w.FormattedDouble(AppendDouble(tmp[:0], f))
}

// FormattedDouble is Double for a number that is already formatted.
func (w *Writer) FormattedDouble(text []byte) {
	if w.Proto < 3 {
		w.Bulk(text)
		return
	}
	if !w.room(len(text)) {
		return
	}
	w.Buf = append(w.Buf, ',')
	w.Buf = append(w.Buf, text...)
	w.Buf = append(w.Buf, '\r', '\n')
}

// BigNumber appends an integer of any size; RESP2 clients get a bulk string.
func (w *Writer) BigNumber(n *big.Int) {
	if w.Proto < 3 {
		w.BulkString(n.String())
		return
	}
	w.Raw(append(n.Append([]byte{'('}, 10), '\r', '\n'))
}

// Verbatim appends text of a three letter format ("txt", "mkd"); RESP2 clients
// get a bulk string.
func (w *Writer) Verbatim(format, text string) {
	if w.Proto < 3 {
		w.BulkString(text)
		return
	}
	if !w.room(len(text)) {
		return
	}
	w.Buf = append(w.Buf, '=')
	w.Buf = strconv.AppendInt(w.Buf, int64(len(text)+4), 10)
	w.Buf = append(w.Buf, '\r', '\n')
	w.Buf = append(w.Buf, format...)
	w.Buf = append(w.Buf, ':')
	w.Buf = append(w.Buf, text...)
	w.Buf = append(w.Buf, '\r', '\n')
}

// WrapText turns the text that was appended to Buf from offset at on into a bulk string. If
// verbatim is set, it does what Verbatim does with the format "txt".
func (w *Writer) WrapText(at int, verbatim bool) {
	if !w.admit(at) {
		return
	}
	kind, format := byte('$'), ""
	if verbatim && w.Proto >= 3 {
		kind, format = '=', "txt:"
	}
	var tmp [32]byte
	head := strconv.AppendInt(append(tmp[:0], kind), int64(len(w.Buf)-at+len(format)), 10)
	head = append(append(head, '\r', '\n'), format...)
	w.Buf = append(slices.Insert(w.Buf, at, head...), '\r', '\n')
}

// Strings appends an array of bulk strings.
func (w *Writer) Strings(list []string) {
	w.Array(len(list))
	for _, s := range list {
		w.BulkString(s)
	}
}

// Help appends what a HELP subcommand answers: the lines between the header
// and the HELP entry that all of them have.
func (w *Writer) Help(command string, lines []string) {
	w.Array(len(lines) + 3)
	w.SimpleString(command + " <subcommand> [<arg> [value] [opt] ...]. Subcommands are:")
	for _, l := range lines {
		w.SimpleString(l)
	}
	w.SimpleString("HELP")
	w.SimpleString("    Print this help.")
}
