package datasync

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"

	"clusternode/internal/admin/client"
)

// A client's write to a copied database makes the target differ from the source, or is overwritten. A clusternode
// primary reports such a write with CLIENT IMPORT-WATCH. On any other, sync compares the command statistics with the
// commands that it has sent. Those do not name databases, so that works only if all databases are copied.

// targetWrites is the state of both methods.
type targetWrites struct {
	id string // of the watch

	mu     sync.Mutex // guards what follows
	sent   map[string]int64
	primed map[string]targetStart // by run ID
}

// targetStart describes a primary just before sync's first write to it.
type targetStart struct {
	primary
	watches bool
	calls   map[string]int64 // unless it watches
}

func newTargetWrites() *targetWrites {
	return &targetWrites{id: rand.Text(), sent: map[string]int64{}, primed: map[string]targetStart{}}
}

// noteSent must be called before the command is sent.
func (w *targetWrites) noteSent(name string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.sent[strings.ToLower(name)]++
}

func (w *targetWrites) startOf(p *primary) (targetStart, bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	start, ok := w.primed[p.runID]
	return start, ok
}

// askWatch starts the watch, exempts the connection from it, and returns the write that it has seen.
func (t *syncTarget) askWatch(c *client.Conn) (write string, err error) {
	command := []string{"CLIENT", "IMPORT-WATCH", t.writes.id, "ON"}
	for _, db := range t.accepts.Layout.Databases {
		command = append(command, strconv.Itoa(db))
	}
	return c.Text(command...)
}

// watchWrites precedes the first write of each connection.
func (t *syncTarget) watchWrites(c *client.Conn, p *primary) error {
	start, known := t.writes.startOf(p)
	if known && !start.watches {
		return nil
	}
	_, err := t.askWatch(c)
	if known || err != nil && client.ErrorReply(err) == "" {
		return retryable(err)
	}
	start = targetStart{primary: *p, watches: err == nil}
	if !start.watches {
		if start.calls, err = callsByCommand(c); err != nil {
			return retryable(err)
		}
	}
	t.writes.mu.Lock()
	defer t.writes.mu.Unlock()
	if _, known := t.writes.primed[p.runID]; !known { // Another shard may have begun to write meanwhile.
		t.writes.primed[p.runID] = start
	}
	return nil
}

// callsByCommand adds up the calls of subcommands. The result is empty if the node withholds its statistics.
func callsByCommand(c *client.Conn) (map[string]int64, error) {
	info, err := c.Text("INFO", "commandstats")
	if client.ErrorReply(err) != "" {
		err = nil
	}
	calls := map[string]int64{}
	for name, n := range parseCalls(info) {
		command, _, _ := strings.Cut(name, "|")
		calls[command] += n
	}
	return calls, err
}

// requireNoTargetWrites fails if a client has written to a copied database. The statistics are read only if final is
// set, because a slot migration that is under way also counts there.
func (y *Syncer) requireNoTargetWrites(ctx context.Context, targets []primary, final bool) error {
	t := y.target
	var mu sync.Mutex
	write, run := "", map[string]int64{}
	starts := map[string]targetStart{}
	for _, p := range targets {
		start, ok := t.writes.startOf(&p)
		unchanged := p.replID == start.replID && p.slots == start.slots // A replica counts its primary's commands.
		if ok && (start.watches || final && unchanged && len(start.calls) > 0 && t.copiesAll()) {
			starts[p.addr] = start
		}
	}
	err := t.each(ctx, slices.Collect(maps.Keys(starts)), func(c *client.Conn) (err error) {
		seen, calls := "", map[string]int64{}
		if starts[c.Addr].watches {
			seen, err = t.askWatch(c)
		} else {
			calls, err = callsByCommand(c)
		}
		mu.Lock()
		defer mu.Unlock()
		if seen != "" {
			write = c.Addr + " has run " + string(shown([]byte(seen)))
		}
		for name, n := range calls {
			run[name] += n - starts[c.Addr].calls[name]
		}
		return err
	})
	if name := t.unsent(run); name != "" {
		write = "it has run " + strings.ToUpper(name)
	}
	if write != "" {
		return fatal{errors.New("a client has written to the target before the cutover, so the copy is not exact: " + write +
			". Find the client with CLIENT LIST, and stop it. A new copy deletes its writes")}
	}
	if err != nil {
		return retryable(fmt.Errorf("cannot check the target for writes of clients: %w", err))
	}
	return nil
}

// copiesAll reports whether every write to the target concerns a copied database.
func (t *syncTarget) copiesAll() bool {
	return len(t.accepts.Layout.Databases) == 0 && !t.tenants.onTarget && !t.proxied
}

// unsent returns a command that writes keys and has run more often than sync has sent it, or "".
func (t *syncTarget) unsent(run map[string]int64) string {
	t.writes.mu.Lock()
	defer t.writes.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(run)) {
		c := t.accepts.Commands[name]
		writesKeys := c != nil && c.Write && !strings.Contains(name, "ft.") && name != "migrate" && name != "restore-asking"
		if writesKeys && run[name] > t.writes.sent[name] {
			return name
		}
	}
	return ""
}

// endWatches spares the nodes the work of a watch. One that stays ends with the first write to its databases.
func (t *syncTarget) endWatches(ctx context.Context, targets []primary) {
	var addrs []string
	for _, p := range targets {
		if start, _ := t.writes.startOf(&p); start.watches {
			addrs = append(addrs, p.addr)
		}
	}
	_ = t.each(ctx, addrs, func(c *client.Conn) error {
		_, err := c.DoWithin(probeLimit, "CLIENT", "IMPORT-WATCH", t.writes.id, "OFF")
		return err
	})
}
