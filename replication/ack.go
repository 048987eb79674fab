package replication

import (
	"bytes"
	"strconv"

	"clusternode/internal/netx"
	"clusternode/resp"
)

// The parts of the acknowledgements that a replica sends for each batch.
const (
	ackAlone   = "*3\r\n$8\r\nREPLCONF\r\n$3\r\nACK\r\n"
	ackAndMore = "*5\r\n$8\r\nREPLCONF\r\n$3\r\nACK\r\n"
	fackOption = "$4\r\nFACK\r\n"
)

// AppendAck appends the command by which a replica tells its primary how far it has applied the stream, and how far
// its AOF is synced. fack is negative without an AOF.
func AppendAck(b []byte, offset, fack int64) []byte {
	if fack < 0 {
		return appendOffset(append(b, ackAlone...), offset)
	}
	return appendOffset(append(appendOffset(append(b, ackAndMore...), offset), fackOption...), fack)
}

func appendOffset(b []byte, offset int64) []byte {
	var digits [20]byte
	w := resp.Writer{Buf: b}
	w.Bulk(strconv.AppendInt(digits[:0], offset, 10))
	return w.Buf
}

// AppendResignation appends the last acknowledgement of an in-sync replica that has been reset. A primary that does
// not know RESIGN ignores it.
func AppendResignation(b []byte) []byte {
	return netx.AppendCommand(b, "REPLCONF", "ACK", "0", "RESIGN", "1")
}

// AppendReceipt appends the acknowledgement of an in-sync replica that has received more than it
// has applied. A primary that does not know RACK ignores it, and waits for the applied offset.
func AppendReceipt(b []byte, applied, received int64) []byte {
	return netx.AppendCommand(b, "REPLCONF", "ACK", strconv.FormatInt(applied, 10),
		"RACK", strconv.FormatInt(received, 10))
}

// CutAck parses a command from AppendAck at the start of b, and returns what follows. It reports false for any other
// input, which the parser of commands must take. fack is 0 if the command has none.
func CutAck(b []byte) (offset, fack int64, rest []byte, ok bool) {
	if offset, rest, ok = cutOffset(b, ackAlone); ok {
		return offset, 0, rest, true
	}
	if offset, rest, ok = cutOffset(b, ackAndMore); ok {
		fack, rest, ok = cutOffset(rest, fackOption)
	}
	return offset, fack, rest, ok
}

// cutOffset parses a prefix and the bulk string with the offset after it.
func cutOffset(b []byte, prefix string) (offset int64, rest []byte, ok bool) {
	if b, ok = bytes.CutPrefix(b, []byte(prefix)); !ok {
		return 0, nil, false
	}
	_, digits, _ := bytes.Cut(b, []byte("\r\n"))
	digits, _, _ = bytes.Cut(digits, []byte("\r\n"))
	if offset, ok = resp.ParseInt(digits); !ok {
		return 0, nil, false
	}
	var canonical [32]byte
	rest, ok = bytes.CutPrefix(b, appendOffset(canonical[:0], offset))
	return offset, rest, ok
}
