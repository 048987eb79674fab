package assess

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/command"
	"clusternode/internal/admin/client"
	"clusternode/internal/trait"
	"clusternode/slots"
)

const (
	// MaxMonitor is the longest time for MONITOR, which slows a busy server down.
	MaxMonitor = 10 * time.Minute
	// MONITOR ends early after this much output from one primary, which bounds its load and its output buffer.
	maxMonitorLines = 1_000_000
	maxMonitorBytes = 256 << 20
	// maxMonitorLine is the length at which a line is cut. Later keys are not seen.
	maxMonitorLine = 1 << 20
	// maxTracked bounds the open transactions and the command names that are remembered.
	maxTracked = 10_000
)

// traffic is what MONITOR has shown. It keeps no argument.
type traffic struct {
	lines     int64
	calls     map[string]int64
	crossSlot map[string]int64

	transactions map[string]*unit // by client, from WATCH or MULTI to EXEC
	script       *unit            // the last command, if it is a script; the script's own commands follow it
}

// unit is a command, transaction or script, all of whose keys must be in one slot.
type unit struct {
	name    string
	slot    slots.Slot
	hasSlot bool
	crosses bool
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
	in := bufio.NewReaderSize(c.In, maxMonitorLine)
	for read := 0; t.lines < maxMonitorLines && read < maxMonitorBytes; {
		line, err := client.ReadElement(in)
		switch {
		case ctx.Err() != nil:
			return true, ctx.Err()
		case errors.Is(err, os.ErrDeadlineExceeded):
			return true, nil
		case err != nil: // The error may quote a value.
			return true, errMonitorEnded
		}
		read += len(line.Text)
		t.add(line.Text)
	}
	return true, nil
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
	if strings.HasPrefix(name, "eval") || strings.HasPrefix(name, "fcall") {
		t.script = own
	}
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

// include adds a command's keys to a unit, and counts the unit when it first needs a second slot.
func (t *traffic) include(u *unit, spec *command.Spec, args [][]byte, nested bool) {
	if u.crosses || spec.Is(command.PubSub) || isToolCommand(spec.FullName()) || !spec.ArityOK(len(args)) {
		return
	}
	readsOtherKeys := spec.Roams != nil && spec.Roams(args)
	u.crosses = readsOtherKeys || nested && spec.Traits.Has(trait.EveryShard|trait.EveryShardAlways)
	positions, _ := spec.KeyPositions(args, nil)
	for _, key := range positions {
		slot := slots.Of(args[key.Arg])
		u.crosses = u.crosses || u.hasSlot && slot != u.slot
		u.slot = slot
		u.hasSlot = true
	}
	if u.crosses {
		t.crossSlot[u.name]++
	}
}

// merge adds the counts of another primary.
func (t *traffic) merge(other *traffic) {
	t.lines += other.lines
	for name, count := range other.calls {
		t.calls[name] += count
	}
	for name, count := range other.crossSlot {
		t.crossSlot[name] += count
	}
}

// parseMonitorLine reads a line such as `1700000000.000001 [0 127.0.0.1:5000] "get" "k"`. An argument that is cut off is left out.
func parseMonitorLine(line []byte) (sender string, args [][]byte) {
	head, rest, found := bytes.Cut(line, []byte(`] "`))
	words := bytes.Fields(head)
	if !found || len(words) < 3 {
		return "", nil
	}
	var arg []byte
	for i := 0; i < len(rest); i++ {
		switch c := rest[i]; {
		case c == '"':
			args = append(args, slices.Clip(arg))
			arg = arg[len(arg):]
			i += len(` "`)
		case c != '\\':
			arg = append(arg, c)
		default:
			escape := string(rest[i:min(i+len(`\x00`), len(rest))])
			value, _, tail, err := strconv.UnquoteChar(escape, '"')
			if err != nil {
				return string(words[2]), args
			}
			arg = append(arg, byte(value))
			i += len(escape) - len(tail) - 1
		}
	}
	return string(words[2]), args
}
