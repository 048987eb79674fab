package datasync

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/replication"
	"clusternode/slots"
)

// tail reads what a shard of the source replicates after the cutover, and applies nothing.
type tail struct {
	sh     *syncShard
	id     string // the replication ID
	offset int64  // after the last whole command
	db     int64

	removals string // the primary's counters of expirations and evictions at the cutover; "" if they are unknown
	unjudged bool   // it has read a deletion that may be a client's

	feed *feed // nil while it is not connected
	in   *commandReader
}

type tails []*tail

// newTails continues where the shards have stopped.
func (y *Syncer) newTails(ctx context.Context) (all tails) {
	for _, sh := range y.shards {
		st := sh.engine.Status()
		t := &tail{sh: sh, id: st.ReplicationID, offset: st.Applied, db: st.DB}
		t.removals = t.readRemovals(ctx, st.Source)
		all = append(all, t)
	}
	return all
}

func (t *tail) readRemovals(ctx context.Context, addr string) (counters string) {
	_ = t.sh.y.source.each(ctx, []string{addr}, func(c *client.Conn) error { // Deletions are then not judged.
		info, err := c.Text("INFO", "stats")
		if client.InfoField(info, "expired_keys") != "" {
			for _, name := range []string{"expired_keys", "evicted_keys", "expired_subkeys", "expired_fields"} {
				counters += client.InfoField(info, name) + " "
			}
		}
		return err
	})
	return counters
}

func (all tails) close() {
	for _, t := range all {
		t.disconnect()
	}
}

// firstWrite reads up to the present offsets. It names a write to a copied database, or returns "".
func (all tails) firstWrite(ctx context.Context) (write string, err error) {
	sources, err := all[0].sh.y.source.primaries(ctx)
	if err != nil {
		return "", err
	}
	for _, t := range all {
		source, err := t.sh.primaryIn(sources)
		if err == nil {
			write, err = t.read(ctx, source)
		}
		if write != "" || err != nil {
			t.disconnect()
			return write, err
		}
	}
	return "", nil
}

func (t *tail) disconnect() {
	if t.feed != nil {
		t.feed.wire.Conn().Close()
		t.feed = nil
	}
}

func (t *tail) connect(ctx context.Context, source primary) error {
	t.disconnect()
	c, err := t.sh.DialReader(ctx, source.addr)
	if err != nil {
		return err
	}
	f := &feed{addr: source.addr, wire: replication.NewWire(c.Socket, func() time.Duration { return linkTimeout }, nil)}
	t.feed = f
	if err := f.handshake(replication.Request{ID: t.id, Offset: t.offset + 1}); err != nil {
		return err
	}
	if f.answer.Kind == replication.AnswerFull {
		return fmt.Errorf("%s no longer has its replication stream since the cutover", source.addr)
	}
	t.id = cmp.Or(f.answer.ID, t.id)
	t.in = &commandReader{in: bufio.NewReader(f.wire), offset: t.offset}
	return nil
}

func (t *tail) read(ctx context.Context, source primary) (write string, err error) {
	if t.feed == nil || t.feed.addr != source.addr || t.id != source.replID {
		if err := t.connect(ctx, source); err != nil {
			return "", err
		}
	}
	if _, err := t.feed.wire.Write(replication.AppendAck(nil, 0, -1)); err != nil { // as in feed.acknowledge
		return "", t.feed.lost(err)
	}
	for t.offset < source.offset {
		name, copied, err := t.next()
		if err != nil {
			return "", t.feed.lost(err)
		}
		if copied && (name == "del" || name == "unlink" || name == "hdel") { // Expiration and eviction look the same.
			if t.removals != "" && t.readRemovals(ctx, source.addr) != t.removals {
				t.removals = ""
			}
			copied = t.removals != ""
			t.unjudged = t.unjudged || !copied
		}
		if copied {
			return fmt.Sprintf("%s has replicated %s", source.addr, strings.ToUpper(string(shown([]byte(name))))), nil
		}
		t.offset = t.in.offset
	}
	return "", nil
}

// next reads a command, and reports whether it changes a copied database.
func (t *tail) next() (name string, copied bool, err error) {
	in, layout := t.in, &t.sh.y.target.accepts.Layout
	if err := in.next(); err != nil {
		return "", false, err
	}
	if name, err = in.keyword(); err != nil {
		return "", false, err
	}
	namesCopied := func() bool {
		var db int64
		db, err = in.number()
		_, ok := layout.target(db)
		return ok
	}
	_, copied = layout.target(t.db)
	switch name {
	case "ping", "replconf", "publish", "spublish", "script", "function", "multi", "exec", "cluster":
		copied = false
	case "pfcount": // It is replicated when it updates the cached cardinality.
		copied = false
	case "select":
		copied = false
		t.db, err = in.number()
	case "flushall":
		copied = slots.TenantOf(int(t.db)) == 0
	case "swapdb":
		copied = namesCopied() || err == nil && namesCopied()
	case "move":
		if err = in.discard(1); err == nil {
			copied = namesCopied() || copied
		}
	}
	if err == nil {
		err = in.discard(in.left)
	}
	return name, copied, err
}
