package resp

import (
	"slices"
	"strconv"

	"clusternode/internal/sys/osproc"
)

const (
	// longBulk is the length from which a string is copied in pieces.
	longBulk  = 16 << 20
	bulkPiece = 64 << 10
)

// appendLongBulk lets other threads run between the pieces. Go cannot interrupt one copy, so a garbage collection that
// begins meanwhile would stop all clients until its end.
func appendLongBulk(buf, b []byte) []byte {
	buf = append(strconv.AppendInt(append(buf, '$'), int64(len(b)), 10), '\r', '\n')
	buf = slices.Grow(buf, len(b)+2)
	for at := 0; at < len(b); at += bulkPiece { // an iterator would make every argument of Bulk escape
		buf = appendPiece(buf, b[at:min(at+bulkPiece, len(b))])
	}
	return append(buf, '\r', '\n')
}

//go:noinline
func appendPiece(buf, piece []byte) []byte {
	osproc.Yield()
	return append(buf, piece...)
}
