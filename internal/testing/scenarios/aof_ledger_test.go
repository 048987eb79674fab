//go:build oracle

package scenarios

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"sync"
	"testing"
	"time"

	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

// ledger is what several clients write, each of them the numbers 1, 2, 3... in one of the ways of books, and what each was told
// to be written. Whatever happens to the server, it has of each client the numbers up to some last one, none missing.
type ledger struct {
	t       *testing.T
	clients []*clerk
}

// clerk is one client. Its fields are its goroutine's while it writes, and the story's in between.
type clerk struct {
	book  book
	name  string
	found int64       // last number that the server had when this round began
	sent  int64       // last number sent
	acks  []time.Time // when found+1, found+2... were acknowledged
	ended error
}

// acked is the last number that was acknowledged.
func (c *clerk) acked() int64 { return c.found + int64(len(c.acks)) }

// book is a way to write numbers.
type book struct {
	kind string
	// pipeline is how many numbers may be under way at once.
	pipeline int
	// conns is how many connections a client has: with several, each command goes over the next one, after the reply to the one
	// before.
	conns    int
	commands func(name, n string) [][]string // that write one number
	// transaction puts all commands between MULTI and EXEC, on one connection.
	transaction bool
	// read is the last number that is there, an error if one before it is missing. Numbers up to found were looked at before; if one
	// of them were gone now, those after it would stand elsewhere.
	read func(l reader, name string, found int64) (int64, error)
}

var books = []book{
	{kind: "list", conns: 1, pipeline: 1, read: reader.lastOfList, commands: pushed},
	{kind: "pipeline", conns: 1, pipeline: 12, read: reader.lastOfList, commands: pushed},
	{kind: "counter", conns: 1, pipeline: 4, read: reader.counted, commands: func(name, _ string) [][]string { return [][]string{{"INCR", name}} }},
	{kind: "transaction", conns: 1, pipeline: 3, transaction: true, read: reader.lastOfHalves, commands: func(name, n string) [][]string {
		return [][]string{{"RPUSH", name, n}, {"SELECT", "1"}, {"INCR", name}, {"SELECT", "0"}, {"SET", name + ":last", n}}
	}},
	// The second write is sent when the first one was acknowledged, so it is never there without it, though the keys lie in
	// different slots and the connections may lie on different threads.
	{kind: "relay", conns: 2, pipeline: 1, read: reader.lastOfRelay, commands: func(name, n string) [][]string {
		return [][]string{{"SET", name + ":first", n}, {"SET", name + ":second", n}}
	}},
}

func pushed(name, n string) [][]string { return [][]string{{"RPUSH", name, n}} }

// newLedger has so many clients of each kind.
func newLedger(t *testing.T, each int) *ledger {
	l := &ledger{t: t}
	for _, b := range books {
		for i := range each {
			l.clients = append(l.clients, &clerk{book: b, name: b.kind + ":" + strconv.Itoa(i)})
		}
	}
	return l
}

// write lets all clients write until the server is gone or quit is closed; wait returns when all have ended.
func (l *ledger) write(n *node, quit chan struct{}) (wait func()) {
	l.t.Helper()
	var all sync.WaitGroup
	for i, c := range l.clients {
		var conns []*testserver.Conn
		for range c.book.conns {
			conn, err := n.dial()
			require.NoError(l.t, err)
			conns = append(conns, conn)
		}
		rng := rand.New(rand.NewPCG(uint64(i), uint64(c.sent)))
		all.Go(func() { c.ended = c.write(conns, rng, quit) })
	}
	return all.Wait
}

func (c *clerk) write(conns []*testserver.Conn, rng *rand.Rand, quit chan struct{}) error {
	defer func() {
		for _, conn := range conns {
			_ = conn.Close()
		}
	}()
	for {
		select {
		case <-quit:
			return nil
		default:
		}
		if err := c.some(conns, 1+rng.IntN(c.book.pipeline)); err != nil {
			return err
		}
	}
}

// some writes the next count numbers.
func (c *clerk) some(conns []*testserver.Conn, count int) error {
	if c.book.conns > 1 {
		return c.relay(conns)
	}
	var out []byte
	for range count {
		c.sent++
		cmds := c.book.commands(c.name, strconv.FormatInt(c.sent, 10))
		if c.book.transaction {
			cmds = append(append([][]string{{"MULTI"}}, cmds...), []string{"EXEC"})
		}
		for _, cmd := range cmds {
			out = testserver.AppendCommand(out, cmd...)
		}
	}
	if err := conns[0].SendRaw(out); err != nil {
		return err
	}
	replies := 1
	if c.book.transaction {
		replies = len(c.book.commands("", "")) + 2
	}
	for range count {
		for range replies {
			if err := good(conns[0].Receive()); err != nil {
				return err
			}
		}
		c.acks = append(c.acks, time.Now())
	}
	return nil
}

// relay writes the next number with one command per connection.
func (c *clerk) relay(conns []*testserver.Conn) error {
	c.sent++
	for i, cmd := range c.book.commands(c.name, strconv.FormatInt(c.sent, 10)) {
		if err := good(conns[i].Do(cmd...)); err != nil {
			return err
		}
	}
	c.acks = append(c.acks, time.Now())
	return nil
}

func good(v testserver.Value, err error) error {
	if err == nil && v.IsError() {
		return &refused{v.Str}
	}
	return err
}

// loss is what a restart has taken away.
type loss struct {
	acked, lost int           // numbers in this round, and how many of them are gone
	age         time.Duration // from the acknowledgement of the oldest lost one to the last one that any client got
}

// compare looks what the server has and begins a new round there. No number is missing before the last one, none is there that
// was not sent, and what was there when the last round began still is.
func (l *ledger) compare(n *node) (sum loss) {
	l.t.Helper()
	var end time.Time // a server that is stuck acknowledges nothing, so that time is not counted
	for _, c := range l.clients {
		if len(c.acks) > 0 && c.acks[len(c.acks)-1].After(end) {
			end = c.acks[len(c.acks)-1]
		}
	}
	r := reader{l.t, n.conn()}
	for _, c := range l.clients {
		var no *refused
		require.False(l.t, errors.As(c.ended, &no), "%s: %v", c.name, c.ended)
		last, err := c.book.read(r, c.name, c.found)
		require.NoError(l.t, err, c.name)
		require.GreaterOrEqual(l.t, last, c.found, "%s: what an earlier start had found is gone", c.name)
		require.LessOrEqual(l.t, last, c.sent, "%s: nobody wrote that", c.name)
		sum.acked += len(c.acks)
		if lost := c.acked() - last; lost > 0 {
			sum.lost += int(lost)
			sum.age = max(sum.age, end.Sub(c.acks[last-c.found]))
		}
		c.found, c.sent, c.acks, c.ended = last, last, nil, nil
	}
	return sum
}

// erase deletes what was written and begins at 1 again, so that long stories do not get slower.
func (l *ledger) erase(n *node) {
	l.t.Helper()
	r := reader{l.t, n.conn()}
	for _, c := range l.clients {
		for _, db := range []string{"1", "0"} {
			r.do("SELECT", db)
			r.do("DEL", c.name, c.name+":last", c.name+":first", c.name+":second")
		}
		c.found, c.sent = 0, 0
	}
}

// lastOfList wants the list to be 1, 2, 3...
func (r reader) lastOfList(name string, found int64) (int64, error) {
	const piece = 10_000
	for {
		some := r.do("LRANGE", name, strconv.FormatInt(found, 10), strconv.FormatInt(found+piece-1, 10)).Elems
		for _, e := range some {
			if found++; e.Str != strconv.FormatInt(found, 10) {
				return 0, fmt.Errorf("element %d is %s", found, e.Str)
			}
		}
		if len(some) < piece {
			length, err := strconv.ParseInt(r.do("LLEN", name).Str, 10, 64)
			return min(found, length), err
		}
	}
}

func (r reader) counted(name string, _ int64) (int64, error) { return r.number(name) }

func (r reader) number(name string) (int64, error) {
	v := r.do("GET", name)
	if v.Null {
		return 0, nil
	}
	return strconv.ParseInt(v.Str, 10, 64)
}

// lastOfHalves wants all that one transaction wrote.
func (r reader) lastOfHalves(name string, found int64) (int64, error) {
	last, err := r.lastOfList(name, found)
	if err != nil {
		return 0, err
	}
	set, err := r.number(name + ":last")
	if err != nil {
		return 0, err
	}
	r.do("SELECT", "1")
	counted, err := r.number(name)
	r.do("SELECT", "0")
	if err == nil && (last != set || last != counted) {
		err = fmt.Errorf("a transaction is there in part: %d elements, counted %d, last %d", last, counted, set)
	}
	return last, err
}

// lastOfRelay wants the second key not to be ahead of the first.
func (r reader) lastOfRelay(name string, _ int64) (int64, error) {
	first, err := r.number(name + ":first")
	if err != nil {
		return 0, err
	}
	second, err := r.number(name + ":second")
	if err == nil && (second > first || first > second+1) {
		err = fmt.Errorf("the first key is at %d, the second at %d", first, second)
	}
	return second, err
}
