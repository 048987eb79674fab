package execute

import (
	"context"
	"errors"
	"math"
	"slices"
	"strings"

	"clusternode/internal/access/fanout"
	"clusternode/internal/command/core"
	"clusternode/internal/search/aggregate"
	"clusternode/internal/search/cursor"
	"clusternode/internal/search/plan"
	"clusternode/internal/search/reply"
	"clusternode/internal/search/shard"
	"clusternode/internal/tenant"
)

// A deferred cursor holds references to documents, and the node that gets FT.CURSOR READ loads their rows.
// If the rows are in the order of their keys, the cursor holds only a window of references, and the
// query runs again for the next one. A key is in exactly one window, wherever its slot is by then.

const (
	// eagerBytes is the largest result that a cursor stores as rows, if it could be deferred.
	eagerBytes = 256 << 10
	// maxWindow bounds the references of a window. Each window costs a pass over the matches.
	maxWindow = 1 << 15
	// roomPerReference sizes the window of a single cursor. With n cursors, a window gets an nth of that.
	roomPerReference = 1 << 10
)

// lacksMemory reports whether a smaller result might succeed. The errors of shards arrive as text.
func lacksMemory(err error) bool {
	if err == nil || memoryIsBusy(err) {
		return false
	}
	text := errorReply(err)
	return strings.HasPrefix(text, "OOM ") || strings.Contains(text, "search-max-query-memory")
}

// shrinking calls f with a smaller count for as long as it lacks memory.
func shrinking(count int, f func(count int) error) (int, error) {
	for {
		if err := f(count); count <= 1 || !lacksMemory(err) {
			return count, err
		}
		count = max(1, count/4)
	}
}

// aggregateWithCursor stores the rows of a small result, and defers those of any other.
func (c *call) aggregateWithCursor() error {
	ctx, cancel := c.context()
	defer cancel()
	c.name = c.index.Name // an alias must not change between the passes
	limit := c.command.MaxBytes
	c.command.ResultBytes = min(limit, eagerBytes)
	c.command.MaxBytes = c.command.ResultBytes
	err := c.runReplanned(ctx, c.evaluate)
	if err == nil {
		err = c.writeWithCursor()
	}
	if !lacksMemory(err) {
		return err
	}
	c.command.ResultBytes, c.command.MaxBytes = 0, limit
	return c.openDeferred(ctx)
}

// aggregateInTwoPasses answers a query without a cursor whose rows did not fit while they were ordered,
// such as those before a large offset.
func (c *call) aggregateInTwoPasses(ctx context.Context) error {
	c.name = c.index.Name
	references, total, err := c.selectWindow(ctx, new(shard.Deferred), aggregate.Window{Count: math.MaxInt32}, false)
	if err != nil {
		return err
	}
	warnings := c.warnings
	rows, err := c.loadRows(ctx, references)
	rows.Total = total
	c.rows[plan.Main], c.warnings = rows, warnings
	return err
}

func (c *call) openDeferred(ctx context.Context) error {
	rows, windowed := c.plan.Pipeline.Windows()
	d := shard.Deferred{Command: c.command, Remaining: rows}
	references, total, err := c.selectWindow(ctx, &d, aggregate.Window{Count: c.batchSize()}, windowed)
	if !windowed && lacksMemory(err) {
		return fanout.ReplyError(errorReply(err) + ". A cursor without SORTBY can export any number of documents")
	}
	if err != nil {
		return err
	}
	warnings := c.warnings
	batch, loaded, err := c.loadBatch(ctx, references, c.batchSize())
	if err != nil {
		return err
	}
	var id uint64
	if rest := c.trimWindow(&d, references[loaded:], windowed); len(rest) > 0 || !d.Ended || loaded == c.batchSize() {
		options := c.cursorOptions(total)
		options.Deferred = shard.Encode(&d)
		c.command.Memory.Reset() // the cursor is charged for the references, and the reply follows at once
		if id, err = c.executor.cursors.Open(options, rest); err != nil {
			return err
		}
	}
	batch.Total = total
	reply.Cursor(c.x.W, batch, warnings, id)
	return nil
}

// windowSize returns how many references a cursor with windows holds at most.
func (c *call) windowSize() int {
	room := c.x.Env.Tenants.Account(c.x.C.DB).Room(c.command.MaxBytes)
	_, cursors := c.executor.cursors.Count(c.x.C.DB, c.index.Name)
	return int(min(max(room/roomPerReference/int64(1+cursors), 16), maxWindow))
}

// selectWindow returns the references for a batch of w.Count rows and for later ones, and updates d.
func (c *call) selectWindow(ctx context.Context, d *shard.Deferred, w aggregate.Window, windowed bool) (references [][]byte, total int, err error) {
	defer func() { c.command.Ordering = nil }()
	var result *aggregate.Result
	run := func(count int) error {
		w.Count, c.command.Ordering = count, &w
		return c.runReplanned(ctx, func(ctx context.Context, shards shard.Evaluator) (err error) {
			result, err = c.merged(ctx, shards)
			return err
		})
	}
	if windowed {
		_, err = shrinking(min(min(w.Count, c.maxBatch())+c.windowSize(), d.Remaining), run)
	} else {
		err = run(w.Count)
	}
	if err != nil {
		return nil, 0, err
	}
	if ctx.Err() != nil { // with search-on-timeout return, result may be missing or from a rejected round
		return nil, 0, ctx.Err()
	}
	if result == nil {
		return nil, 0, context.DeadlineExceeded
	}
	references = make([][]byte, len(result.Rows))
	for i := range result.Rows {
		references[i] = shard.Reference(&result.Rows[i])
	}
	d.Remaining = max(d.Remaining-len(references), 0)
	// A window that was cut short by a timeout has gaps, so none can follow it.
	d.Ended = !windowed || len(references) < w.Count || d.Remaining == 0 || c.warnings != nil
	if !d.Ended {
		d.After = shard.KeyOf(references[len(references)-1])
	}
	return references, result.Total, nil
}

// maxBatch is more rows than one reply has room for.
func (c *call) maxBatch() int { return int(min(c.command.MaxBytes/128, 1<<30)) }

// trimWindow returns as many of the last window's unread references as the cursor may hold.
func (c *call) trimWindow(d *shard.Deferred, unread [][]byte, windowed bool) [][]byte {
	if size := c.windowSize(); windowed && len(unread) > size {
		d.Remaining += len(unread) - size
		d.Ended = false
		unread = unread[:size]
		d.After = shard.KeyOf(unread[size-1])
	}
	return slices.Clone(unread)
}

// loadBatch returns the rows of the first count references, or of fewer if they need too much memory.
func (c *call) loadBatch(ctx context.Context, references [][]byte, count int) (rows reply.Rows, loaded int, err error) {
	loaded, err = shrinking(min(count, len(references)), func(count int) (err error) {
		rows, err = c.loadRows(ctx, references[:count])
		return err
	})
	return rows, loaded, err
}

func (c *call) loadRows(ctx context.Context, references [][]byte) (rows reply.Rows, err error) {
	c.complete = true
	err = c.runReplanned(ctx, func(ctx context.Context, shards shard.Evaluator) error {
		documents, err := shard.LoadReferences(ctx, shards, c.plan, references)
		if err != nil {
			return err
		}
		result, err := c.plan.Pipeline.Complete(ctx, rowsOf(c.plan, documents))
		if err == nil {
			rows = c.output(result)
		}
		return err
	})
	return rows, err
}

// readDeferred loads the rows of a batch of references, and returns how the cursor must advance.
func (e *Executor) readDeferred(x *core.Ctx, index string, b cursor.Batch, memory *tenant.QueryMemory) (reply.Rows, *cursor.Progress, error) {
	var d shard.Deferred
	if err := shard.Decode(b.Deferred, &d); err != nil {
		return reply.Rows{}, nil, err
	}
	c, err := e.callFor(x, index, d.Command, memory)
	if err != nil {
		return reply.Rows{}, nil, err
	}
	if !c.plan.CanDefer() || c.plan.Cursor == nil {
		return reply.Rows{}, nil, errors.New("the query of the cursor is invalid")
	}
	c.complete = true
	ctx, cancel := c.context()
	defer cancel()
	references := b.Rows
	if !b.More && !d.Ended {
		w := aggregate.Window{Count: b.Count - len(references), Continues: true, After: d.After}
		next, _, err := c.selectWindow(ctx, &d, w, true)
		if err != nil {
			return reply.Rows{}, nil, err
		}
		references = append(references, next...)
	}
	rows, loaded, err := c.loadBatch(ctx, references, b.Count)
	if err != nil {
		return reply.Rows{}, nil, err
	}
	p := &cursor.Progress{Reads: b.Reads, Consumed: min(loaded, len(b.Rows))}
	p.Added = c.trimWindow(&d, references[max(loaded, len(b.Rows)):], true)
	if b.More || loaded < len(references) || !d.Ended || loaded == b.Count {
		p.Deferred = shard.Encode(&d)
	}
	rows.Total = b.Total
	if c.plan.Selections[plan.Main].Loads { // loading has left out the deleted documents
		rows.Keys = nil
	}
	return rows, p, nil
}

func rowsOf(p *plan.Plan, documents []*shard.Document) []aggregate.Row {
	rows := make([]aggregate.Row, len(documents))
	for i, d := range documents {
		rows[i] = rowOf(p, d)
	}
	return rows
}
