package datasync

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/dumpconv"
	"clusternode/internal/admin/topology"
	"clusternode/slots"
)

// syncTarget is the target of sync, with the settings that were changed on it.
type syncTarget struct {
	*side
	accepts Target

	proxied  bool // it is reached through a proxy port, whose node also serves others
	writes   *targetWrites
	shifted  shiftedKeys
	tenants  tenancy
	settings changedSettings // those that keep a node from removing keys by itself

	changing sync.Mutex      // guards guarded, and is held while a setting changes
	guarded  map[string]bool // run IDs of the nodes that were seen to keep their keys
}

// targetClient identifies a connection to the target.
type targetClient struct{ runID, id string }

func newSyncTarget(d *side, log *topology.SettingLog, warn func(string)) *syncTarget {
	return &syncTarget{
		side: d, accepts: Target{Converter: dumpconv.NewConverter(), Standalone: d.standalone},
		settings: changedSettings{name: "target", log: log, warn: warn}, guarded: map[string]bool{},
		writes: newTargetWrites(),
	}
}

func (t *syncTarget) close() {
	t.side.close()
	t.accepts.Converter.Close()
	t.shifted.reset(nil)
}

// connect returns a connection for writing to a primary.
func (t *syncTarget) connect(ctx context.Context, p *primary) (_ *client.Conn, writer targetClient, err error) {
	c, err := client.DialOnce(ctx, p.addr, t.who) // A new socket would have another client ID.
	if err != nil {
		return nil, writer, retryable(err)
	}
	defer func() {
		if err != nil {
			c.Close()
		}
	}()
	replies, err := c.All([]string{"INFO", "server"}, []string{"CLIENT", "ID"})
	if err != nil {
		return nil, writer, retryable(err)
	}
	writer = targetClient{client.InfoField(replies[0].Str, "run_id"), replies[1].Str}
	if writer.runID != p.runID {
		return nil, writer, Transient(fmt.Errorf("%s has restarted", p.addr))
	}
	if err := t.keepKeys(c, writer.runID); err != nil {
		return nil, writer, err
	}
	if err := t.watchWrites(c, p); err != nil {
		return nil, writer, err
	}
	if t.accepts.ImportMode {
		if _, err := c.Do("CLIENT", "IMPORT-SOURCE", "ON"); err != nil {
			return nil, writer, retryable(err)
		}
	}
	if t.accepts.shiftsTTLs() { // The name tells check that the TTLs will be restored. Sync works without it.
		_, err := c.Do("CLIENT", "SETNAME", clientName(t.tenants.to.Number))
		if err != nil && client.ErrorReply(err) == "" {
			return nil, writer, retryable(err)
		}
	}
	return c, writer, nil
}

// keepKeys turns on import mode, or turns off eviction on a node without it. For a tenant, it changes nothing.
func (t *syncTarget) keepKeys(c *client.Conn, runID string) error {
	if t.tenants.to.Number != 0 {
		return nil
	}
	t.changing.Lock()
	defer t.changing.Unlock()
	info, err := c.Text("INFO", "memory")
	if err != nil {
		return retryable(err)
	}
	name, wanted, current := "maxmemory-policy", "noeviction", client.InfoField(info, "maxmemory_policy")
	if t.accepts.ImportMode {
		name, wanted = "import-mode", "yes"
		if current, err = c.ConfigValue(name); err != nil {
			return retryable(err)
		}
	} else if client.InfoNumber(info, "maxmemory") == 0 {
		current = wanted
	}
	if current != wanted {
		if t.guarded[runID] {
			return fmt.Errorf("%s is no longer %s on target node %s, so it may have removed keys", name, wanted, c.Addr)
		}
		if err := t.settings.set(c, runID, topology.SettingChange{Name: name, Original: current, Temporary: wanted}); err != nil {
			return retryable(fmt.Errorf("cannot set %s to %s, which keeps the target from removing keys during the sync: %w", name, wanted, err))
		}
	}
	t.guarded[runID] = true
	return nil
}

// release returns the target to normal operation. The shards must have stopped.
func (t *syncTarget) release(ctx context.Context, shards []*syncShard) error {
	err := persist(func() error { return t.finishWrites(ctx, shards) })
	if err != nil && t.accepts.shiftsTTLs() {
		err = fmt.Errorf("cannot restore the TTLs on the target, so its keys may never expire; sync again with --replace before you use them: %w", err)
	}
	if err == nil && t.tenants.to.Number != 0 {
		var primaries []primary
		if primaries, err = t.awaitPrimaries(ctx); err == nil {
			err = t.checkEvictions(ctx, primaries, true)
		}
	}
	return errors.Join(err, t.settings.restore(ctx, t.side))
}

// persist waits out temporary errors even after an interrupt, which is how sync usually ends.
func persist(step func() error) error { return new(client.RetryPolicy).Run(client.LongWait, step) }

// finishWrites disconnects the shards' clients and restores shifted TTLs.
func (t *syncTarget) finishWrites(ctx context.Context, shards []*syncShard) error {
	primaries, err := t.awaitPrimaries(ctx)
	if err != nil {
		return err
	}
	defer t.endWatches(ctx, primaries)
	var killing sync.Mutex
	return t.eachOwner(ctx, primaries, func(c *client.Conn, p *primary) (err error) {
		killing.Lock()
		for _, sh := range shards {
			err = errors.Join(err, sh.killClients(c, p))
		}
		killing.Unlock()
		if err != nil || !t.accepts.shiftsTTLs() {
			return err
		}
		return t.restoreTTLs(c, p)
	})
}

// eachOwner calls f concurrently, with a new connection to each of the primaries that may have copied keys.
func (t *syncTarget) eachOwner(ctx context.Context, primaries []primary, f func(*client.Conn, *primary) error) error {
	errs := make([]error, len(primaries))
	var all sync.WaitGroup
	for i := range primaries {
		p := &primaries[i]
		if !t.accepts.Layout.overlaps(p, slots.Full()) {
			continue
		}
		all.Go(func() {
			var c *client.Conn
			if c, _, errs[i] = t.connect(ctx, p); errs[i] == nil {
				defer c.Close()
				defer context.AfterFunc(ctx, c.Close)()
				errs[i] = f(c, p)
			}
		})
	}
	all.Wait()
	return errors.Join(errs...)
}

// database is a line of INFO keyspace.
type database struct {
	index, keys, expires int64 // expires is -1 if the node does not tell
	fieldExpires         int64 // hashes with field TTLs; -1 if the node does not tell
}

// databasesIn returns the databases that have keys.
func databasesIn(info string) (found []database) {
	for line := range strings.Lines(info) {
		db := database{fieldExpires: -1}
		if _, err := fmt.Sscanf(line, "db%d:keys=%d,expires=%d", &db.index, &db.keys, &db.expires); err != nil || db.keys == 0 {
			continue
		}
		for field := range strings.SplitSeq(strings.TrimSpace(line), ",") {
			name, value, _ := strings.Cut(field, "=")
			if n, err := strconv.ParseInt(value, 10, 64); err == nil && (name == "subexpiry" || name == "keys_with_volatile_items") {
				db.fieldExpires = n
			}
		}
		found = append(found, db)
	}
	return found
}

// eachDatabase selects each database that has keys and for which mapped reports true, and calls f.
func eachDatabase(c *client.Conn, mapped func(db int) (int, bool), f func(database) error) error {
	info, err := c.KeyspaceInfo("keyspace")
	if err != nil {
		return err
	}
	for _, db := range databasesIn(info) {
		if _, ok := mapped(int(db.index)); !ok {
			continue
		}
		if _, err := c.Do("SELECT", strconv.FormatInt(db.index, 10)); err != nil {
			return err
		}
		if err := f(db); err != nil {
			return err
		}
	}
	return nil
}
