package execute

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/internal/access/fanout"
	"clusternode/internal/command/core"
	"clusternode/internal/search/catalog"
	"clusternode/internal/search/cursor"
	"clusternode/internal/search/indexer"
	"clusternode/internal/search/schema"
	"clusternode/internal/search/settings"
	"clusternode/internal/search/shard"
	"clusternode/internal/search/spell"
	"clusternode/internal/tenant"
)

// Catalog has the definitions of the indexes.
type Catalog interface {
	Indexes() *catalog.Set
	// Lookup resolves a name or an alias, and checks the user's permission. Its error is a reply.
	Lookup(x *core.Ctx, name string) (*catalog.Index, error)
}

// Options are what an Executor needs.
type Options struct {
	Catalog  Catalog
	Indexer  *indexer.Indexer
	Fanout   *fanout.Node
	Settings *settings.Settings
	Fits     cursor.Fits
	// ChargeCursors is told of each change in the memory of a database's cursors. Calls do not overlap.
	ChargeCursors func(db int, bytes int64)
	Stopping      <-chan struct{}
	// Killed reports whether the client of a command has been killed.
	Killed func(*core.Ctx) bool
	// Disconnected returns a function with which any goroutine can check whether a tenant's client has disconnected.
	Disconnected func(*core.Ctx) func() bool
}

// Executor runs the query commands of a node.
type Executor struct {
	options Options
	cursors *cursor.Table
	// memoryTurn is held by the query that tries again to get memory.
	memoryTurn chan struct{}

	running      context.Context
	stop         context.CancelFunc
	watchingStop sync.Once
	cancels      sync.Map // a client's ID -> the context.CancelFunc of its query
	memories     sync.Map // the *core.Ctx of a query with several shards -> its *tenant.QueryMemory

	queries, failures, timeouts, nanoseconds atomic.Int64
}

// New returns an Executor, and registers its services with the fanout node.
func New(o Options) *Executor {
	e := &Executor{options: o, cursors: cursor.NewTable(o.ChargeCursors, o.Fits), memoryTurn: make(chan struct{}, 1)}
	e.running, e.stop = context.WithCancel(context.Background())
	o.Fanout.Register(shard.QueryService, withReplyErrors(e.answerQuery))
	o.Fanout.Register(spell.Service, withReplyErrors(e.answerSpelling))
	o.Fanout.Register(shard.CursorService, withReplyErrors(e.answerCursor))
	return e
}

// Close ends all queries and cursors.
func (e *Executor) Close() {
	e.stop()
	e.cursors.Retain(func(int, string) bool { return false })
}

// Cancel ends the running query of a client, for which Options.Killed must already be true.
func (e *Executor) Cancel(clientID int64) {
	if cancel, ok := e.cancels.Load(clientID); ok {
		cancel.(context.CancelFunc)()
	}
}

// Stats describe the queries that this node has coordinated, and its open cursors.
type Stats struct {
	Queries, Errors, Timeouts int64
	Time                      time.Duration
	Cursors, CursorBytes      int64
}

// Stats returns the current values.
func (e *Executor) Stats() Stats {
	s := Stats{Queries: e.queries.Load(), Errors: e.failures.Load(), Timeouts: e.timeouts.Load(), Time: time.Duration(e.nanoseconds.Load())}
	s.Cursors, s.CursorBytes = e.cursors.Totals()
	return s
}

// context returns a context that ends when the node stops, or after a timeout other than 0.
func (e *Executor) context(timeout time.Duration) (context.Context, context.CancelFunc) {
	e.watchingStop.Do(func() { // not in New, so that a node without indexes has no goroutine
		go func() {
			select {
			case <-e.options.Stopping:
				e.stop()
			case <-e.running.Done():
			}
		}()
	})
	if timeout == 0 {
		return context.WithCancel(e.running)
	}
	return context.WithTimeout(e.running, timeout)
}

// QueryContext returns a context that ends when the client is killed, when the node stops, or after a
// timeout other than 0. A tenant's context also ends when its client disconnects.
func (e *Executor) QueryContext(x *core.Ctx, timeout time.Duration) (context.Context, context.CancelFunc) {
	ctx, cancel := e.context(timeout)
	if indexer.InUnit(x) { // CLIENT KILL must not abort a script between its writes
		return ctx, cancel
	}
	e.cancels.Store(x.C.ID, cancel)
	if e.options.Killed(x) { // while the query waited for its turn, or was parsed
		cancel()
	}
	var watch *time.Timer
	if x.C.Has(core.ClientTenant) {
		disconnected := e.options.Disconnected(x)
		watch = time.AfterFunc(disconnectCheck, func() {
			for ctx.Err() == nil && !disconnected() {
				time.Sleep(disconnectCheck)
			}
			cancel()
		})
	}
	return ctx, func() {
		if watch != nil {
			watch.Stop()
		}
		e.cancels.Delete(x.C.ID)
		cancel()
	}
}

// disconnectCheck is how often a tenant's query checks for its client. Shorter queries are never canceled, so a
// client that has only closed its side of the connection still gets their replies.
const disconnectCheck = 100 * time.Millisecond

// SeriesContext is QueryContext for a time series query, which has a timeout only for tenants.
func (e *Executor) SeriesContext(x *core.Ctx) (context.Context, context.CancelFunc) {
	if x.C.Has(core.ClientTenant) {
		return e.QueryContext(x, e.options.Settings.Load().Timeout)
	}
	return e.QueryContext(x, 0)
}

func (e *Executor) lookup(x *core.Ctx, name string) (*catalog.Index, error) {
	ix, err := e.options.Catalog.Lookup(x, name)
	if err != nil {
		return nil, fanout.ReplyError(err.Error())
	}
	return ix, nil
}

var errOtherDefinition = fmt.Errorf("%w: the nodes do not have the same definition of the index", fanout.ErrRetry)

func (e *Executor) answerQuery(ctx context.Context, r *fanout.Request) ([]byte, error) {
	var q shard.Question
	if err := shard.Decode(r.Payload, &q); err != nil {
		return nil, err
	}
	// The client's name is resolved again, because the coordinator may have missed the change of an alias.
	name := string(r.Caller.Args[1])
	if spec := r.Caller.Spec; spec != nil && spec.FullName() == "ft.cursor|read" { // its index was resolved when the cursor was opened
		name = q.Index
	}
	ix := e.options.Catalog.Indexes().Resolve(r.DB, name)
	if ix == nil || ix.Name != q.Index || ix.Version != q.Version {
		return nil, errOtherDefinition
	}
	switch permitted, err := e.lookup(r.Caller, q.Index); {
	case err != nil:
		return nil, err
	case permitted != ix:
		return nil, errOtherDefinition
	}
	reader, err := e.open(ctx, r, ix, q.Command)
	if err != nil {
		return nil, err
	}
	defer reader.Close()
	q.Command.MaxBytes = e.options.Settings.Load().MaxQueryMemory
	if q.Command.ResultBytes > 0 {
		q.Command.MaxBytes = min(q.Command.MaxBytes, q.Command.ResultBytes)
	}
	if memory, ok := e.memories.Load(r.Caller); ok { // otherwise the query could wait for its own memory
		q.Command.Memory = memory.(*tenant.QueryMemory)
	} else {
		q.Command.Memory = r.Caller.Env.Tenants.Account(r.DB).NewQuery()
		defer q.Command.Memory.Release()
	}
	return q.Answer(fanout.Paced(ctx, r.Caller), reader)
}

// fieldUser is a command that knows whether it needs only the first fields of an index.
type fieldUser interface {
	UsesOnly(def *schema.Definition, fields int) bool
}

// open returns a reader for the request's slots that has exactly the given definition.
func (e *Executor) open(ctx context.Context, r *fanout.Request, ix *catalog.Index, c fieldUser) (*indexer.Reader, error) {
	scope := indexer.Scope{DB: r.DB, Slots: r.Slots, InUnit: indexer.InUnit(r.Caller)}
	scope.UsesOnly = func(fields int) bool { return c.UsesOnly(ix.Definition, fields) }
	if scope.InUnit {
		scope.Now = r.Caller.Now
	}
	reader, err := e.options.Indexer.Open(ctx, scope, ix.Name)
	switch {
	case errors.Is(err, indexer.ErrNoIndex):
		return nil, errOtherDefinition
	case err != nil:
		return nil, err
	case reader.Definition() != ix.Definition && !reflect.DeepEqual(reader.Definition(), ix.Definition):
		reader.Close()
		return nil, errOtherDefinition
	}
	return reader, nil
}

// withReplyErrors gives an error code to the errors that fanout passes on as text.
func withReplyErrors(h fanout.Handler) fanout.Handler {
	return func(ctx context.Context, r *fanout.Request) ([]byte, error) {
		answer, err := h(ctx, r)
		if err == nil || ctx.Err() != nil || errors.Is(err, fanout.ErrRetry) {
			return answer, err
		}
		return nil, fanout.ReplyError(errorReply(err))
	}
}

const timeoutText = "Timeout limit was reached"

func errorReply(err error) string {
	if complete, ok := errors.AsType[fanout.ReplyError](err); ok {
		return string(complete)
	}
	switch {
	case errors.Is(err, tenant.ErrMemory), errors.Is(err, tenant.ErrQueryMemory), errors.Is(err, tenant.ErrQueriesBusy):
		return err.Error()
	case err == context.DeadlineExceeded:
		return "ERR " + timeoutText + ". Narrow the query, or raise TIMEOUT or search-timeout"
	case errors.Is(err, context.Canceled):
		return "TRYAGAIN the query was canceled"
	}
	return "ERR " + err.Error()
}
