package assess

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/command/core"
	"clusternode/internal/trait"
	"clusternode/slots"
)

const (
	// MaxMonitor is the longest time for MONITOR, which slows a busy server down.
	MaxMonitor = 10 * time.Minute
	// MONITOR ends early after this much output from one primary, which bounds its load and its output buffer.
	maxMonitorLines = 1_000_000
	maxMonitorBytes = 256 << 20
	// maxTracked bounds the open transactions and the command names that are remembered.
	maxTracked = 10_000

	monitorGap = "the commands that MONITOR shows"
)

// traffic is what MONITOR has shown. It keeps no argument.
type traffic struct {
	lines      int64
	calls      map[string]int64
	crossSlot  map[string]int64
	unchecked  int64         // calls whose keys were too long or too many to read
	watched    time.Duration // the shortest time of any primary
	endedEarly bool

	transactions map[string]*unit // by client, from WATCH or MULTI to EXEC
	script       *unit            // the last command, if it is a script; the script's own commands follow it
}

// unit is a command, transaction or script, all of whose keys must be in one slot.
type unit struct {
	name    string
	slot    slots.Slot
	hasSlot bool
	crosses bool
	keyless bool  // a script that has declared no keys
	isOpen  bool  // MULTI has been sent
	within  *unit // the transaction of a script
}

func newTraffic() *traffic {
	return &traffic{calls: map[string]int64{}, crossSlot: map[string]int64{}, transactions: map[string]*unit{}}
}

// watch runs MONITOR on its own connection. allowed is false if the primary refuses it.
func (t *traffic) watch(ctx context.Context, addr string, who client.Credentials, limit time.Duration) (allowed bool, err error) {
	c, err := client.DialOnce(ctx, addr, who)
	if err != nil {
		return false, err
	}
	defer c.Close()
	if _, allowed, err = ask(c, "MONITOR"); !allowed {
		return false, err
	}
	if err := c.Socket.SetDeadline(time.Now().Add(limit)); err != nil {
		return true, err
	}
	defer context.AfterFunc(ctx, c.Close)()
	return true, t.read(ctx, c.In, limit)
}

// read takes lines until the deadline of the connection, which is after limit.
func (t *traffic) read(ctx context.Context, in *bufio.Reader, limit time.Duration) error {
	began := time.Now()
	defer func() { t.watched = min(time.Since(began), limit) }()
	var buffer []byte
	for read := 0; t.lines < maxMonitorLines && read < maxMonitorBytes; {
		line, length, err := readMonitorLine(in, buffer[:0])
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case errors.Is(err, os.ErrDeadlineExceeded):
			return nil
		case err != nil:
			t.endedEarly = true
			return errMonitorEnded
		}
		read += length
		buffer = line
		t.add(line)
	}
	t.endedEarly = true
	return nil
}

var errMonitorEnded = errors.New("the connection of MONITOR ended early")

// add takes one line of MONITOR.
func (t *traffic) add(line []byte) {
	sender, args := parseMonitorLine(line)
	if len(args) == 0 {
		return
	}
	t.lines++
	name := shortName(strings.ToLower(string(args[0])))
	spec, _ := commandTable().Resolve(args)
	if spec != nil {
		name = spec.FullName()
	}
	if t.calls[name] > 0 || len(t.calls) < maxTracked {
		t.calls[name]++
	}
	if spec == nil {
		return
	}
	if len(line) >= maxMonitorLine {
		t.unchecked++
	}
	if sender == "lua" {
		for u := t.script; u != nil; u = u.within {
			t.include(u, spec, args, true)
		}
		return
	}
	t.script = nil
	transaction := t.followTransaction(sender, name)
	own := &unit{name: name, within: transaction}
	if !spec.Traits.Has(trait.Splits) {
		t.include(own, spec, args, false)
	}
	if transaction != nil {
		t.include(transaction, spec, args, true)
	}
	if isScript(name) {
		own.keyless = len(args) > 2 && string(args[2]) == "0"
		t.script = own
	}
}

func isScript(name string) bool {
	return strings.HasPrefix(name, "eval") || strings.HasPrefix(name, "fcall")
}

// followTransaction returns the transaction that a client's command belongs to, or nil.
func (t *traffic) followTransaction(sender, name string) *unit {
	u := t.transactions[sender]
	switch name {
	case "watch", "multi":
		if len(t.transactions) >= maxTracked {
			clear(t.transactions)
		}
		if u == nil {
			u = &unit{name: "exec"}
		}
		u.isOpen = name == "multi"
		t.transactions[sender] = u
		return u
	case "exec", "discard", "unwatch", "reset":
		delete(t.transactions, sender)
		return nil
	}
	if u == nil || !u.isOpen {
		return nil
	}
	return u
}

// include adds a command's keys to a unit, and counts the unit when it first needs a second slot. A script that
// declares no keys has no slot at all.
func (t *traffic) include(u *unit, spec *core.Spec, args [][]byte, nested bool) {
	if u.crosses || spec.Is(core.PubSub) || isToolCommand(spec.FullName()) || !spec.ArityOK(len(args)) {
		return
	}
	readsOtherKeys := spec.Roams != nil && spec.Roams(args)
	u.crosses = readsOtherKeys || nested && spec.Traits.Has(trait.EveryShard|trait.EveryShardAlways)
	positions, _ := spec.KeyPositions(args, nil)
	for _, key := range positions {
		u.crosses = u.crosses || u.keyless
		if len(args[key.Arg]) >= maxArgument {
			if nested || len(positions) > 1 || isScript(u.name) {
				t.unchecked++
			}
			continue
		}
		slot := slots.Of(args[key.Arg])
		u.crosses = u.crosses || u.hasSlot && slot != u.slot
		u.slot = slot
		u.hasSlot = true
	}
	if u.crosses {
		t.crossSlot[u.name]++
	}
}

// reportGaps says what MONITOR has left out.
func (t *traffic) reportGaps(n *notes) {
	const advice = "Run the application's tests against a sharded tenant, and look for CROSSSLOT errors."
	if t.endedEarly {
		reason := fmt.Sprintf("MONITOR ended after %v, at its limit of a million commands or 256 MiB", t.watched.Round(time.Millisecond))
		n.miss(monitorGap, reason, advice)
	}
	if t.unchecked > 0 {
		n.miss("the slots of all keys that MONITOR showed", "some commands had very long key names or too many arguments", advice)
	}
}

// merge adds the counts of another primary.
func (t *traffic) merge(other *traffic) {
	t.lines += other.lines
	t.unchecked += other.unchecked
	t.endedEarly = t.endedEarly || other.endedEarly
	if t.watched == 0 || other.watched > 0 && other.watched < t.watched {
		t.watched = other.watched
	}
	for name, count := range other.calls {
		t.calls[name] += count
	}
	for name, count := range other.crossSlot {
		t.crossSlot[name] += count
	}
}
