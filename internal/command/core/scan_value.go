package core

import (
	"strconv"

	"clusternode/internal/encoding/glob"
	"clusternode/keyspace"
	"clusternode/object"
	"clusternode/resp"
)

// CutScanFlag removes an option without a value, such as NOSCORES, from the arguments of HSCAN or ZSCAN.
func CutScanFlag(args [][]byte, flag string) (rest [][]byte, absent bool) {
	for i := 3; i < len(args); i += 2 {
		if EqualFold(args[i], flag) {
			return append(append([][]byte{}, args[:i]...), args[i+1:]...), false
		}
	}
	return args, true
}

// CostOfValueScan is the cost of one step through a collection of n members. args are as for ScanValue.
func CostOfValueScan(args [][]byte, n int) int64 {
	if o, problem := parseValueScan(args); problem == "" {
		n = min(n, o.Count)
	}
	return int64(n) * NanosPerMember
}

// ValueScanOptions are the options that SSCAN, HSCAN and ZSCAN share.
type ValueScanOptions struct {
	Count   int
	pattern []byte // nil: all
}

// parseValueScan reads the options; problem is the error to reply, "" if there is
// none.
func parseValueScan(args [][]byte) (o ValueScanOptions, problem string) {
	o.Count = 10
	for i := 3; i < len(args); i += 2 {
		switch {
		case i+1 < len(args) && EqualFold(args[i], "count"):
			n, ok := resp.ParseInt(args[i+1])
			if !ok {
				return o, resp.ErrNotInteger
			}
			if n < 1 {
				return o, resp.ErrSyntax
			}
			o.Count = int(n)
		case i+1 < len(args) && EqualFold(args[i], "match"):
			o.pattern = args[i+1]
		default:
			return o, resp.ErrSyntax
		}
	}
	if string(o.pattern) == "*" {
		o.pattern = nil
	}
	return o, ""
}

// Matches reports whether a member is one that MATCH asks for.
func (o *ValueScanOptions) Matches(member []byte) bool {
	return o.pattern == nil || glob.Match(o.pattern, member)
}

// ScanValue runs SSCAN, HSCAN or ZSCAN. visit adds the members of one step to the list, and returns the next cursor.
// args are the arguments without the options that only one of these commands has. As in Redis, the options are
// checked only if the key exists.
func ScanValue(c *Ctx, t object.Type, args [][]byte, visit func(e keyspace.Entry, cursor uint64, o *ValueScanOptions, list *BulkList) (next uint64)) {
	cursor, ok := ParseCursor(c.Args[2])
	if !ok {
		c.W.Error("ERR invalid cursor")
		return
	}
	e, ok := c.ReadAs(&c.Keys[0], t)
	if !ok {
		return
	}
	if !e.Exists() {
		c.W.Array(2)
		c.W.BulkString("0")
		c.W.Array(0)
		return
	}
	o, problem := parseValueScan(args)
	if problem != "" {
		c.W.Error(problem)
		return
	}
	list := NewBulkList(c.W)
	if c.C.Has(ClientProxied) {
		tag := OrderTagOf(c)
		cursor = tag.Cursor(visit(e, tag.Hash(cursor), &o, &list))
	} else {
		cursor = visit(e, cursor, &o, &list)
	}
	list.Close(cursorHead(cursor))
}

// cursorHead is the reply of a scan up to its list: an array of two whose first
// element is the cursor.
func cursorHead(cursor uint64) []byte {
	digits := strconv.AppendUint(make([]byte, 0, 20), cursor, 10)
	head := append(make([]byte, 0, 64), "*2\r\n$"...)
	head = strconv.AppendInt(head, int64(len(digits)), 10)
	head = append(head, '\r', '\n')
	head = append(head, digits...)
	return append(head, '\r', '\n')
}
