package core

import (
	"strconv"

	"clusternode/resp"
)

// HelpHandler makes the handler of a HELP subcommand.
func HelpHandler(container string, lines ...string) Handler {
	return func(c *Ctx) { c.W.Help(container, lines) }
}

// BulkList writes an array of bulk strings whose length is known only when all
// of them are written.
type BulkList struct {
	w   *resp.Writer
	at  int
	Len int
}

// NewBulkList starts a list at the end of the replies in w.
func NewBulkList(w *resp.Writer) BulkList { return BulkList{w: w, at: len(w.Buf)} }

// Add appends one element.
func (l *BulkList) Add(b []byte) {
	l.w.Bulk(b)
	l.Len++
}

// Close puts head and the array's header before the elements.
func (l *BulkList) Close(head []byte) { l.CloseAs('*', head) }

// CloseAs is like Close, for an aggregate that has the given type in RESP3.
func (l *BulkList) CloseAs(kind byte, head []byte) {
	if l.w.Proto < 3 {
		kind = '*'
	}
	head = append(head, kind)
	head = strconv.AppendInt(head, int64(l.Len), 10)
	head = append(head, '\r', '\n')
	l.w.Insert(l.at, head)
}

// CloseSet is like Close, for an array that RESP3 clients get as a set.
func (l *BulkList) CloseSet() { l.CloseAs('~', make([]byte, 0, 24)) }

// DropReply discards the replies written since offset mark, except for the last error.
func DropReply(c *Ctx, mark int) {
	c.W.Buf = c.W.Buf[:mark]
	c.W.Error(c.W.LastError)
}

// BeginPairs starts the reply of n members or fields. With scores or values, RESP2 gets a flat array of twice the
// length, and RESP3 an array of pairs.
func BeginPairs(c *Ctx, n int, withScores bool) {
	if withScores && c.W.Proto == 2 {
		n *= 2
	}
	c.W.Array(n)
}
