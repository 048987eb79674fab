package datasync

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/internal/admin/allowed"
	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/sys/chans"
	"clusternode/slots"
)

// scanCount is the COUNT of each SCAN.
const scanCount = 1000

// flushLimit bounds the wait for the reply to FLUSHDB.
const flushLimit = time.Minute

// syncShard is a shard of the source. It is the Host of its engine.
type syncShard struct {
	y      *Syncer
	engine *Shard
	slots  slots.Set

	// Only the engine's applier uses this, or the main loop after the engine has stopped.
	clients []targetClient // connections to the target on which commands may still be in flight

	keys     int64        // on the source, at the start
	compared atomic.Int64 // keys, in the current pass

	mu     sync.Mutex // guards what follows
	conns  shardConnections
	source primary // at the last look
}

// shardConnections are the nodes that a shard's engine uses.
type shardConnections struct {
	source  *client.Conn
	status  Status
	targets []primary
	abandon func(error) // ends the copy that uses the targets
}

func (sh *syncShard) connections() shardConnections {
	sh.mu.Lock()
	defer sh.mu.Unlock()
	c := sh.conns
	c.status = sh.engine.Status()
	return c
}

// primaryIn returns the shard's primary, or an error if slots have moved.
func (sh *syncShard) primaryIn(sources []primary) (primary, error) {
	if at := slices.IndexFunc(sources, func(p primary) bool { return p.migrates }); at >= 0 {
		return primary{}, fmt.Errorf("%w: %s has an importing or migrating slot", ErrResharded, sources[at].addr)
	}
	at := slices.IndexFunc(sources, func(p primary) bool { return p.slots == sh.slots })
	if at < 0 {
		return primary{}, fmt.Errorf("%w: the shard with slots %s has gained or lost slots", ErrResharded, shortSlots(&sh.slots))
	}
	return sources[at], nil
}

// followSource makes the engine reconnect if p is not the primary that it used before the look.
func (sh *syncShard) followSource(before shardConnections, p primary) error {
	sh.mu.Lock()
	sh.source = p
	sh.mu.Unlock()
	streaming := before.status.State() == Streaming
	if before.source == nil || before.source.Addr == p.addr && (!streaming || before.status.ReplicationID == p.replID) {
		return nil
	}
	before.source.Close()
	return fmt.Errorf("%s has become a primary of the source", p.addr)
}

// followTarget abandons the copy if a primary that it used before the look has been replaced or restarted. The new
// one may lack writes that the old one has confirmed.
func (sh *syncShard) followTarget(before shardConnections, targets []primary) error {
	to := sh.y.target.accepts.Layout.to
	for _, old := range before.targets {
		if !slices.ContainsFunc(targets, func(p primary) bool {
			keepsSlots := p.slots == old.slots || to.Pinned() && p.slots.Has(to.Slot())
			return p.runID == old.runID && p.replID == old.replID && keepsSlots
		}) {
			err := fmt.Errorf("target node %s has failed over, restarted or migrated slots", old.addr)
			before.abandon(Transient(err))
			return err
		}
	}
	return nil
}

// lag returns how many bytes of the source's stream the target has not applied. Each key that must be copied again
// counts as one, so that no lag means no missing write.
func (sh *syncShard) lag(st Status) int64 {
	if sh.y.from.Method == Scan {
		return 0
	}
	sh.mu.Lock()
	defer sh.mu.Unlock()
	end := st.Received
	if sh.source.replID == st.ReplicationID {
		end = max(end, sh.source.offset)
	}
	return end - max(st.Start, st.Applied) + st.Pending
}

func (sh *syncShard) lags() bool {
	st := sh.engine.Status()
	return st.State() != Streaming || sh.lag(st) > caughtUpBytes
}

func (sh *syncShard) DialSource(ctx context.Context) (*client.Conn, SourceNode, error) {
	sources, err := sh.y.source.primaries(ctx)
	if err != nil {
		return nil, SourceNode{}, err
	}
	p, err := sh.primaryIn(sources)
	if err != nil {
		return nil, SourceNode{}, err
	}
	c, err := sh.DialReader(ctx, p.addr)
	if err != nil {
		return nil, SourceNode{}, err
	}
	sh.mu.Lock()
	defer sh.mu.Unlock()
	if slices.ContainsFunc(sh.conns.targets, func(t primary) bool { return t.runID == p.runID }) {
		c.Close()
		return nil, SourceNode{}, errSameNode(p.addr)
	}
	sh.conns.source = c
	return c, SourceNode{p.addr, p.runID, p.replID}, nil
}

func (sh *syncShard) DialReader(ctx context.Context, addr string) (*client.Conn, error) {
	who := sh.y.source.who
	who.Advise = nil // It would name the options of the target.
	c, err := client.DialOnce(ctx, addr, who)
	return c, retryable(err)
}

func (sh *syncShard) DialWatcher(ctx context.Context, node SourceNode) (*client.Conn, error) {
	c, err := sh.DialReader(ctx, node.Addr)
	if err != nil || !sh.y.from.notifications {
		return c, err
	}
	flags, err := c.ConfigValue(allowed.NotifyDirective)
	if err == nil && !allowed.ReportsAllWrites(flags) {
		err = sh.y.sourceSettings.set(c, node.RunID, topology.SettingChange{Name: allowed.NotifyDirective, Original: flags, Temporary: allWrites(flags)})
	}
	if err != nil {
		c.Close()
		return nil, retryable(fmt.Errorf("cannot turn on keyspace notifications: %w", err))
	}
	return c, nil
}

func errSameNode(addr string) error {
	return fmt.Errorf("%s belongs to both the source and the target: specify two different clusters", addr)
}

func (sh *syncShard) DialTarget(ctx context.Context, abandon func(error)) (out []Primary, err error) {
	targets, err := sh.y.target.primaries(ctx)
	if err != nil {
		return nil, err
	}
	targets = slices.DeleteFunc(targets, func(p primary) bool { return !sh.y.target.accepts.Layout.overlaps(&p, &sh.slots) })
	for i := range targets {
		c, err := sh.dialPrimary(ctx, &targets[i])
		if err != nil {
			for _, p := range out {
				p.Conn.Close()
			}
			return nil, err
		}
		p := Primary{Addr: c.Addr, Slots: &targets[i].slots, Conn: c.Socket}
		if start, _ := sh.y.target.writes.startOf(&targets[i]); !start.watches {
			p.sending = sh.y.target.writes.noteSent
		}
		out = append(out, p)
	}
	sh.mu.Lock()
	defer sh.mu.Unlock()
	sh.conns.targets, sh.conns.abandon = targets, abandon
	return out, nil
}

// dialPrimary connects to a primary of the target, and disconnects the shard's earlier clients from it.
func (sh *syncShard) dialPrimary(ctx context.Context, p *primary) (*client.Conn, error) {
	sh.mu.Lock()
	isSource := sh.source.runID == p.runID
	sh.mu.Unlock()
	switch {
	case isSource:
		return nil, errSameNode(p.addr)
	case p.migrates:
		return nil, Transient(fmt.Errorf("%s has an importing or migrating slot", p.addr))
	}
	c, client, err := sh.y.target.connect(ctx, p)
	if err != nil {
		return nil, err
	}
	if err := sh.y.target.tenants.requireNoEvictions(c, p.runID, false); err != nil {
		c.Close()
		return nil, err
	}
	if err := sh.killClients(c, p); err != nil {
		c.Close()
		return nil, retryable(err)
	}
	sh.clients = append(sh.clients, client)
	return c, nil
}

// killClients ensures that commands which are delayed in the network or in a buffer of the node never run.
func (sh *syncShard) killClients(c *client.Conn, p *primary) error {
	for _, old := range sh.clients {
		if old.runID == p.runID {
			if _, err := c.Do("CLIENT", "KILL", "ID", old.id); err != nil {
				return err
			}
		}
	}
	sh.clients = slices.DeleteFunc(sh.clients, func(old targetClient) bool { return old.runID == p.runID })
	return nil
}

func (sh *syncShard) Clear(ctx context.Context, db int64, only *slots.Set) error {
	if err := sh.requireSourceTenant(ctx); err != nil {
		return err
	}
	for _, p := range sh.connections().targets {
		if !sh.y.target.accepts.Layout.overlaps(&p, only) {
			continue
		}
		c, client, err := sh.y.target.connect(ctx, &p)
		if err != nil {
			return err
		}
		sh.clients = append(sh.clients, client)
		stop := context.AfterFunc(ctx, c.Close)
		err = sh.clearNode(c, &p, db, only)
		stop()
		c.Close()
		if err != nil {
			return retryable(fmt.Errorf("cannot delete the shard's keys on the target: %w", err))
		}
		sh.clients = sh.clients[:len(sh.clients)-1] // All its commands were answered.
	}
	return nil
}

func (sh *syncShard) clearNode(c *client.Conn, p *primary, index int64, only *slots.Set) error {
	layout := &sh.y.target.accepts.Layout
	return eachDatabase(c, layout.Databases.Source, func(db database) error {
		source, _ := layout.Databases.Source(int(db.index))
		unlink := func(keys []string) error {
			var deletions [][]string
			for _, key := range keys {
				if only.Has(layout.Source.Of(source, []byte(key))) {
					sh.y.target.writes.noteSent("unlink")
					deletions = append(deletions, []string{"UNLINK", key})
				}
			}
			_, err := c.All(deletions...)
			return err
		}
		sourcePinned, targetPinned := layout.Source.Pins(source), layout.Target.Pins(int(db.index))
		whole := sourcePinned || only.Len() == slots.Count // No other shard writes to this database.
		switch {
		case index != AllDatabases && index != int64(source),
			sourcePinned && !only.Has(slots.OfDatabase(source)), targetPinned && !p.slots.Has(slots.OfDatabase(int(db.index))):
			return nil
		case whole, layout.keepsSlots() && commonSlots(&p.slots, only) == p.slots.Len():
			sh.y.target.writes.noteSent("flushdb")
			_, err := c.DoWithin(flushLimit, "FLUSHDB", "ASYNC")
			if !client.IsForbidden(client.ErrorReply(err)) { // FLUSHDB is often disabled.
				if layout.keepsSlots() && !sourcePinned {
					sh.abandonOthers(p)
				}
				return err
			}
		case only.Len() == 1 && !sh.y.target.standalone && !targetPinned:
			return emptySlot(c, only.String(), unlink)
		}
		return scanAll(c, []string{"SCAN"}, nil, unlink)
	})
}

// abandonOthers makes the other shards that write to a flushed node start again. There are none, unless the node has
// gained slots since this shard connected to it.
func (sh *syncShard) abandonOthers(flushed *primary) {
	for _, other := range sh.y.shards {
		used := other.connections()
		if other != sh && slices.ContainsFunc(used.targets, func(p primary) bool { return p.runID == flushed.runID }) {
			used.abandon(Transient(fmt.Errorf("target node %s was flushed during a slot migration", flushed.addr)))
		}
	}
}

// emptySlot passes the keys of a slot to unlink until there are none.
func emptySlot(c *client.Conn, slot string, unlink func(keys []string) error) error {
	for {
		v, err := c.Do("CLUSTER", "GETKEYSINSLOT", slot, strconv.Itoa(scanCount))
		if err != nil || len(v.Elems) == 0 {
			return err
		}
		if err := unlink(client.ElementTexts(v)); err != nil {
			return err
		}
	}
}

func (sh *syncShard) Shifted(db int64, key []byte, kind TTLKind) {
	sh.y.target.shifted.add(db, key, kind)
}

func (sh *syncShard) CaughtUp() { sh.y.wakeUp() }

func (sh *syncShard) ChangesLost() { chans.Notify(sh.y.passes.wanted) }

func (sh *syncShard) LeftOut(command, why string) { sh.y.leftOut(command, why) }

func (sh *syncShard) Differs(why Difference, key []byte) { sh.y.differs(why, key) }

func (sh *syncShard) FunctionsChanged() { sh.y.staleFuncs.Store(true) }

func (sh *syncShard) Notice(text string) {
	sh.y.report.Notice(fmt.Sprintf("Shard with slots %s: %s", shortSlots(&sh.slots), text))
}

// scanAll calls f with each page of a SCAN-like command. The cursor goes between command and options.
func scanAll(c *client.Conn, command, options []string, f func(names []string) error) error {
	for cursor := "0"; ; {
		v, err := c.Do(slices.Concat(command, []string{cursor, "COUNT", strconv.Itoa(scanCount)}, options)...)
		if err != nil {
			return err
		}
		if len(v.Elems) != 2 {
			return errors.New(c.Addr + ": unexpected reply to " + command[0])
		}
		if err := f(client.ElementTexts(v.Elems[1])); err != nil {
			return err
		}
		if cursor = v.Elems[0].Str; cursor == "0" {
			return nil
		}
	}
}
