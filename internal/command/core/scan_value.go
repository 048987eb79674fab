package core

import (
	"strconv"

	"clusternode/internal/encoding/glob"
	"clusternode/keyspace"
	"clusternode/object"
	"clusternode/resp"
)

// CostOfValueScan is the cost of one step through a collection of n members. flag is as for ValueScan.Begin.
func CostOfValueScan(args [][]byte, flag string, n int) int64 {
	var s ValueScan
	if s.parse(args, flag) == "" {
		n = min(n, s.Count)
	}
	return int64(n) * NanosPerMember
}

// ValueScan is one step of SSCAN, HSCAN or ZSCAN. The handler adds the members from Cursor on to List, between Begin
// and End.
type ValueScan struct {
	Cursor  uint64
	Count   int
	Bare    bool // only the members or fields are wanted
	List    BulkList
	pattern []byte // nil: all
}

// parse reads the options; problem is the error to reply, "" if there is none.
func (s *ValueScan) parse(args [][]byte, flag string) (problem string) {
	s.Count = 10
	for i := 3; i < len(args); i += 2 {
		switch {
		case flag != "" && EqualFold(args[i], flag):
			s.Bare = true
			i--
		case i+1 < len(args) && EqualFold(args[i], "count"):
			n, ok := resp.ParseInt(args[i+1])
			if !ok {
				return resp.ErrNotInteger
			}
			if n < 1 {
				return resp.ErrSyntax
			}
			s.Count = int(n)
		case i+1 < len(args) && EqualFold(args[i], "match"):
			s.pattern = args[i+1]
		default:
			return resp.ErrSyntax
		}
	}
	if string(s.pattern) == "*" {
		s.pattern = nil
	}
	return ""
}

// Matches reports whether a member is one that MATCH asks for.
func (s *ValueScan) Matches(member []byte) bool {
	return s.pattern == nil || glob.Match(s.pattern, member)
}

// Begin reads the arguments and the key. flag is the option that sets Bare, such as NOSCORES, or "". If ok is false,
// the command has been answered. As in Redis, the options are checked only if the key exists.
func (s *ValueScan) Begin(c *Ctx, t object.Type, flag string) (e keyspace.Entry, ok bool) {
	if s.Cursor, ok = ParseCursor(c.Args[2]); !ok {
		c.W.Error("ERR invalid cursor")
		return e, false
	}
	if e, ok = c.ReadAs(&c.Keys[0], t); !ok {
		return e, false
	}
	s.List = NewBulkList(c.W)
	if !e.Exists() {
		s.List.Close(cursorHead(NumberBuffer(c), 0))
		return e, false
	}
	if problem := s.parse(c.Args, flag); problem != "" {
		c.W.Error(problem)
		return e, false
	}
	if c.C.Has(ClientProxied) {
		s.Cursor = OrderTagOf(c).Hash(s.Cursor)
	}
	return e, true
}

// End completes the reply with the next cursor.
func (s *ValueScan) End(c *Ctx, next uint64) {
	if c.C.Has(ClientProxied) {
		next = OrderTagOf(c).Cursor(next)
	}
	s.List.Close(cursorHead(NumberBuffer(c), next))
}

// cursorHead appends the reply of a scan up to its list: an array of two whose first element is the cursor.
func cursorHead(head []byte, cursor uint64) []byte {
	var buf [20]byte
	digits := strconv.AppendUint(buf[:0], cursor, 10)
	head = strconv.AppendInt(append(head, "*2\r\n$"...), int64(len(digits)), 10)
	return append(append(append(head, '\r', '\n'), digits...), '\r', '\n')
}
