package execute

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"clusternode/cluster"
	"clusternode/internal/access/fanout"
	"clusternode/internal/command/core"
	"clusternode/internal/search/aggregate"
	"clusternode/internal/search/cursor"
	"clusternode/internal/search/expr"
	"clusternode/internal/search/plan"
	"clusternode/internal/search/reply"
	"clusternode/internal/search/request"
	"clusternode/internal/search/shard"
	"clusternode/internal/tenant"
	"clusternode/slots"
)

// Cursors returns how many cursors this node has for an index, and for its database.
func (e *Executor) Cursors(db int, index string) (ofIndex, ofDatabase int) {
	return e.cursors.Count(db, index)
}

// DropCursors removes the cursors of an index.
func (e *Executor) DropCursors(db int, index string) {
	e.cursors.Retain(func(otherDB int, other string) bool { return otherDB != db || other != index })
}

// DropCursorsOf removes the cursors of a tenant.
func (e *Executor) DropCursorsOf(t slots.Tenant) {
	e.cursors.Retain(func(db int, _ string) bool { return slots.TenantOf(db) != t })
}

func ownerOf(x *core.Ctx, index string) cursor.Owner {
	return cursor.Owner{DB: x.C.DB, Index: index, User: cmp.Or(x.C.User, "default")}
}

func (c *call) batchSize() int { return cmp.Or(c.plan.Cursor.Count, c.settings.CursorReadSize) }

func (c *call) writeWithCursor() error {
	if c.plan.Hybrid != nil {
		return c.writeHybridCursors()
	}
	first := c.rows[plan.Main]
	var id uint64
	if first.Count >= c.batchSize() {
		first.Count = c.batchSize()
		var err error
		if id, err = c.openCursor(c.rows[plan.Main], first.Count); err != nil {
			return err
		}
	}
	reply.Cursor(c.x.W, first, c.warnings, id)
	return nil
}

func (c *call) writeHybridCursors() error {
	text, err := c.openCursor(c.rows[plan.Main], 0)
	if err != nil {
		return err
	}
	similar, err := c.openCursor(c.rows[plan.Similar], 0)
	if err != nil {
		c.executor.cursors.Delete(ownerOf(c.x, c.index.Name), text)
		return err
	}
	reply.HybridCursors(c.x.W, text, similar, c.warnings)
	return nil
}

// openCursor stores the rows from a position on, each as a list of names and values.
func (c *call) openCursor(rows reply.Rows, from int) (uint64, error) {
	encoded := make([][]byte, 0, rows.Count-from)
	var pairs []expr.Value
	var buffer []byte
	var size int64
	for i := from; i < rows.Count; i++ {
		pairs = pairs[:0]
		for _, property := range rows.Row(i) {
			pairs = append(pairs, expr.Str(property.Name), property.Value)
		}
		row := aggregate.Row{Values: pairs}
		if rows.Keys != nil {
			row.Key = rows.Keys[i]
		}
		buffer = aggregate.AppendRow(buffer[:0], row)
		if size += int64(len(buffer)); size > c.settings.MaxQueryMemory {
			return 0, cursor.ErrTooLarge
		}
		if err := c.command.Memory.Use(size); err != nil {
			return 0, err
		}
		encoded = append(encoded, bytes.Clone(buffer))
	}
	return c.executor.cursors.Open(c.cursorOptions(rows.Total), encoded)
}

func (c *call) cursorOptions(total int) cursor.Options {
	idleLimit := c.settings.CursorMaxIdle
	return cursor.Options{
		Owner:      ownerOf(c.x, c.index.Name),
		Tag:        c.executor.options.Fanout.Tag(),
		Total:      total,
		Count:      c.batchSize(),
		MaxIdle:    min(cmp.Or(c.plan.Cursor.MaxIdle, idleLimit), idleLimit),
		MaxCursors: c.settings.MaxCursors,
		MaxBytes:   c.settings.MaxQueryMemory,
	}
}

// decodeBatch decodes one row at a time, so that the reply is the only copy of all.
func decodeBatch(batch cursor.Batch) (reply.Rows, error) {
	keys := make([]string, len(batch.Rows))
	for i, encoded := range batch.Rows {
		row, _, err := aggregate.ReadRow(encoded)
		if err != nil {
			return reply.Rows{}, err
		}
		keys[i] = row.Key
	}
	if !slices.ContainsFunc(keys, func(key string) bool { return key != "" }) { // groups, or rows that release 0.4.0 has stored
		keys = nil
	}
	return reply.Rows{Keys: keys, Total: batch.Total, Count: len(batch.Rows), Row: func(i int) []aggregate.Property {
		row, _, _ := aggregate.ReadRow(batch.Rows[i])
		properties := make([]aggregate.Property, len(row.Values)/2)
		for j := range properties {
			properties[j] = aggregate.Property{Name: row.Values[2*j].Str, Value: row.Values[2*j+1]}
		}
		return properties
	}}, nil
}

func (e *Executor) cursorCommand(x *core.Ctx) error {
	r, err := request.ParseCursor(x.Args[1:])
	if err != nil {
		return err
	}
	ix, err := e.lookup(x, r.Index)
	if err != nil {
		return err
	}
	r.Index = ix.Name // an alias must not change during the read
	if r.Delete {
		_, err := e.askCursor(x, &shard.CursorQuestion{Cursor: r})
		if err == nil {
			x.W.OK()
		}
		return err
	}
	memory := x.Env.Tenants.Account(x.C.DB).NewQuery()
	defer memory.Release()
	rows, more, err := e.readCursor(x, r, memory)
	if err != nil {
		return err
	}
	rows = e.withoutDeleted(x, r.Index, rows)
	if !more {
		r.ID = 0
	}
	if !more && rows.Count == 0 { // as in Redis
		rows.Total = 0
	}
	reply.Cursor(x.W, rows, nil, r.ID)
	return nil
}

// collectCursors is FT.CURSOR GC. As in Redis, it concerns this node, and its cursor ID is a placeholder.
func (e *Executor) collectCursors(x *core.Ctx) error {
	ix, err := e.lookup(x, string(x.Args[2]))
	if err == nil {
		x.W.Int(int64(e.cursors.Collect(x.C.DB, ix.Name)))
	}
	return err
}

// readCursor consumes the rows of a deferred cursor only after it has loaded them, so that a failed read
// can be repeated.
func (e *Executor) readCursor(x *core.Ctx, r request.Cursor, memory *tenant.QueryMemory) (rows reply.Rows, more bool, err error) {
	for {
		q := shard.CursorQuestion{Cursor: r, Loads: true}
		a, err := e.askCursor(x, &q)
		if err != nil {
			return rows, false, err
		}
		if len(a.Deferred) == 0 {
			rows, err = decodeBatch(a.Batch)
			return rows, a.More, err
		}
		if rows, q.Progress, err = e.readDeferred(x, r.Index, a.Batch, memory); err != nil {
			return rows, false, err
		}
		if a, err = e.askCursor(x, &q); err != nil || !a.Overtaken {
			return rows, len(q.Progress.Deferred) > 0, err
		}
	}
}

// askCursor finds the cursor on this node or another.
func (e *Executor) askCursor(x *core.Ctx, q *shard.CursorQuestion) (shard.CursorAnswer, error) {
	a, err := e.useCursor(x, q)
	if err == nil && !a.Found {
		a, err = e.forwardCursor(x, *q)
	}
	switch {
	case err != nil || a.Found:
		return a, err
	case q.Delete:
		return a, fanout.ReplyError("ERR Cursor does not exist")
	}
	return a, fanout.ReplyError(fmt.Sprintf("ERR Cursor not found, id: %d", q.ID))
}

// useCursor reads, advances or deletes a cursor of this node.
func (e *Executor) useCursor(x *core.Ctx, q *shard.CursorQuestion) (a shard.CursorAnswer, err error) {
	ix, err := e.lookup(x, q.Index)
	switch {
	case err != nil:
	case q.Delete:
		a.Found = e.cursors.Delete(ownerOf(x, ix.Name), q.ID)
	case q.Progress != nil:
		a.Found, a.Overtaken = e.cursors.Advance(ownerOf(x, ix.Name), q.ID, *q.Progress)
	default:
		a.Batch, a.Found = e.cursors.Read(ownerOf(x, ix.Name), q.ID, q.Count)
	}
	return a, err
}

// forwardCursor asks the nodes whose tag is in the cursor's ID.
func (e *Executor) forwardCursor(x *core.Ctx, q shard.CursorQuestion) (shard.CursorAnswer, error) {
	ctx, cancel := e.QueryContext(x, e.options.Settings.Load().Timeout)
	defer cancel()
	loads := q.Loads
	var failure error
	for _, node := range e.options.Fanout.Tagged(cursor.Tag(q.ID)) {
		q.Loads = q.Progress != nil || loads && e.options.Fanout.Supports(node, cluster.CapExtendedSearch)
		var a shard.CursorAnswer
		encoded, err := e.options.Fanout.Call(ctx, x, node, shard.CursorService, shard.Encode(&q))
		if err == nil {
			err = shard.Decode(encoded, &a)
		}
		if errors.Is(err, context.DeadlineExceeded) {
			err = errors.New("no reply within search-timeout")
		}
		if err != nil {
			// Not TRYAGAIN or CLUSTERDOWN: a client that repeated the read could silently skip rows.
			failure = fmt.Errorf("cannot use the cursor on node %s (%v). Run the query again", node, err)
		} else if a.Found {
			return a, nil
		}
	}
	return shard.CursorAnswer{}, failure
}

func (e *Executor) answerCursor(_ context.Context, r *fanout.Request) ([]byte, error) {
	var q shard.CursorQuestion
	if err := shard.Decode(r.Payload, &q); err != nil {
		return nil, err
	}
	a, err := e.useCursor(r.Caller, &q)
	if a.Deferred != nil && !q.Loads {
		return nil, errors.New("the node that got the command cannot load the rows of this cursor; finish the upgrade")
	}
	return shard.Encode(&a), err
}
