package latency

import (
	"bytes"
	"cmp"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/internal/command/core"
	servercmd "clusternode/internal/command/server"
	"clusternode/resp"
)

// slowlog keeps the last commands that took longer than slowlog-log-slower-than.
// How long a command waited, for keys or for a slot's lock, does not count.
// The logs of large requests and replies are of this type too.
type slowlog struct {
	threshold atomic.Int64 // ns or bytes; never reached: off
	maxLen    atomic.Int64

	mu      sync.Mutex
	entries []*slowEntry // guarded by mu; the newest last
	nextID  int64        // guarded by mu
}

// slowEntry is one slow command; it is constant.
type slowEntry struct {
	id, unix   int64
	amount     int64 // microseconds or bytes
	args       [][]byte
	addr, name string
	sender     sender // only in the slow log
}

// Origin says where a slow command came from.
type Origin struct {
	Peer     string // the address of the connection
	Declared string // the address of the client that a proxy sent it for, or ""
	Tenant   string // the owner of the selected database, or ""
}

// sender is what SLOWLOG GET WITHUSER adds to an entry.
type sender struct {
	user, tenant string
	client       string // the client's own address
	via          string // the address of another node's proxy, which has reported client
}

// addSlow adds a command to the node's slow log, and to that of its tenant.
func (t *Tracker) addSlow(spec *core.Spec, args [][]byte, micros int64, from Origin, c *core.Client) {
	e := t.newEntry(spec, args, micros, from.Peer, c.Name)
	e.sender = sender{user: c.User, tenant: from.Tenant, client: cmp.Or(from.Declared, from.Peer)}
	if c.Has(core.ClientTenant) {
		e.addr = e.sender.client
		t.slowlogOf(c).add(new(*e)) // without via, because a tenant must not learn a node's address
	}
	if e.sender.client != from.Peer {
		e.sender.via = from.Peer
	}
	t.slowlog.add(e)
}

// add keeps a command, and forgets the oldest ones above slowlog-max-len.
func (l *slowlog) add(e *slowEntry) {
	l.mu.Lock()
	defer l.mu.Unlock()
	e.id = l.nextID
	l.nextID++
	l.entries = append(l.entries, e)
	for excess := int64(len(l.entries)) - l.maxLen.Load(); excess > 0; excess-- {
		l.entries[0] = nil
		l.entries = l.entries[1:]
	}
}

// newest returns the last count entries, the newest last.
func (l *slowlog) newest(count int64) []*slowEntry {
	l.mu.Lock()
	defer l.mu.Unlock()
	n := int64(len(l.entries))
	if count < 0 || count > n {
		count = n
	}
	return append([]*slowEntry(nil), l.entries[n-count:]...)
}

func (l *slowlog) len() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.entries)
}

func (l *slowlog) reset() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.entries = nil
}

// newEntry describes a command of a client; its arguments are copied.
func (t *Tracker) newEntry(spec *core.Spec, args [][]byte, amount int64, addr, name string) *slowEntry {
	return &slowEntry{
		unix: time.Now().Unix(), amount: amount,
		args: trimmedArgs(servercmd.Redact(spec, args), int(t.entryArgs.Load()), int(t.entryArgBytes.Load())), addr: addr, name: name,
	}
}

// trimmedArgs copies arguments, long ones and many of them shortened.
func trimmedArgs(args [][]byte, maxArgs, maxBytes int) [][]byte {
	shown := args
	if len(args) > maxArgs {
		shown = args[:maxArgs-1]
	}
	out := make([][]byte, 0, min(len(args), maxArgs))
	for _, a := range shown {
		if more := len(a) - maxBytes; more > 0 {
			out = append(out, fmt.Appendf(a[:maxBytes:maxBytes], "... (%d more bytes)", more))
		} else {
			out = append(out, append([]byte(nil), a...))
		}
	}
	if more := len(args) - len(shown); more > 0 {
		out = append(out, fmt.Appendf(nil, "... (%d more arguments)", more))
	}
	return out
}

func (t *Tracker) handleSlowlogGet(x *core.Ctx) {
	withUser := len(x.Args) == 4 && bytes.EqualFold(x.Args[3], []byte("withuser"))
	parseCount := servercmd.SlowlogCount
	if withUser {
		parseCount = servercmd.CommandlogCount
	}
	if count, ok := parseCount(x); ok {
		t.slowlogOf(x.C).reply(x.W, count, withUser)
	}
}

// reply writes the last count entries, the newest first.
func (l *slowlog) reply(w *resp.Writer, count int64, withUser bool) {
	fields := 6
	if withUser {
		fields += 4
	}
	list := l.newest(count)
	w.Array(len(list))
	for i := range list {
		e := list[len(list)-1-i]
		w.Array(fields)
		w.Int(e.id)
		w.Int(e.unix)
		w.Int(e.amount)
		w.Array(len(e.args))
		for _, a := range e.args {
			w.Bulk(a)
		}
		w.BulkString(e.addr)
		w.BulkString(e.name)
		if withUser {
			w.BulkString(e.sender.user)
			w.BulkString(e.sender.tenant)
			w.BulkString(e.sender.client)
			w.BulkString(e.sender.via)
		}
	}
}

func (t *Tracker) handleSlowlogLen(x *core.Ctx) { x.W.Int(int64(t.slowlogOf(x.C).len())) }

func (t *Tracker) handleSlowlogReset(x *core.Ctx) {
	t.slowlogOf(x.C).reset()
	x.W.OK()
}
