package bylabel

import (
	"bytes"
	"context"
	"errors"

	"clusternode/config"
	"clusternode/internal/access/fanout"
	"clusternode/internal/command/core"
	"clusternode/internal/datatype/timeseries/labels"
	"clusternode/internal/datatype/timeseries/query"
	"clusternode/keyspace"
)

// Options are what the commands need from their node.
type Options struct {
	Config *config.Config
	KS     *keyspace.Keyspace
	Fanout *fanout.Node
	// Executor returns that of the worker which runs a command.
	Executor func(*core.Ctx) *keyspace.Executor
	// Context returns a context that ends when the client is killed or the node stops.
	Context func(*core.Ctx) (context.Context, context.CancelFunc)
	// Overfull reports whether a database is far above a memory limit.
	Overfull func(db int) bool
}

// Service runs the commands on one node.
type Service struct {
	maxMemory config.Var
	options   Options
	indexes   labels.Indexes
}

// New returns a Service, and registers it with the fanout node. It starts no goroutine.
func New(o Options) *Service {
	s := &Service{maxMemory: o.Config.Var("ts-max-query-memory"), options: o, indexes: labels.Indexes{KS: o.KS, Overfull: o.Overfull}}
	o.Fanout.Register(serviceName, s.answer)
	return s
}

// Close releases the indexes. No command may be running.
func (s *Service) Close() { s.indexes.Close() }

// Handlers returns the handlers by the names of their commands.
func (s *Service) Handlers() map[string]core.Handler {
	return map[string]core.Handler{queryIndex: s.handle, mget: s.handle, mrange: s.handle, mrevrange: s.handle}
}

// newBudget returns the limits of a query. The caller must release its tenant's memory.
func (s *Service) newBudget(env *core.Env, db int) budget {
	return budget{limit: int(s.maxMemory.Load()), tenant: env.Tenants.OfDB(db).NewQuery()}
}

func (s *Service) handle(x *core.Ctx) {
	start := len(x.W.Buf)
	err := s.coordinate(x)
	if errors.Is(err, context.Canceled) {
		err = errors.New("TRYAGAIN the query was canceled")
	} else if errors.Is(err, context.DeadlineExceeded) {
		err = errors.New("ERR Timeout limit was reached. Narrow the query, or raise search-timeout")
	}
	if err != nil {
		x.W.Buf = x.W.Buf[:start]
		query.Fail(x, err)
	}
}

func (s *Service) coordinate(x *core.Ctx) error {
	q, err := parse(x.Spec.FullName(), x.Args[1:])
	if err != nil {
		return err
	}
	ctx, cancel := s.options.Context(x)
	defer cancel()
	memory := s.newBudget(x.Env, x.C.DB)
	defer memory.tenant.Release()
	var answers [][]byte
	local := newScratch(x.W.Proto)
	defer releaseScratch(local)
	err = s.options.Fanout.Run(ctx, x, fanout.Options{}, func(round *fanout.Round) error {
		isLocal, err := round.Local(func(r *fanout.Request) error {
			err := s.evaluate(ctx, r, q, local, memory)
			answers = [][]byte{local.Buf}
			return err
		})
		if !isLocal {
			answers, err = round.All(serviceName, encodeQuestion(x.W.Proto, x.Args[1:]))
		}
		return err
	})
	if err != nil {
		return err
	}
	return q.merge(fanout.Paced(ctx, x), x.W, answers, memory)
}

// answer is the fanout.Handler.
func (s *Service) answer(ctx context.Context, r *fanout.Request) ([]byte, error) {
	q, proto, err := decodeQuestion(r.Caller.Spec.FullName(), r.Payload)
	if err != nil {
		return nil, err
	}
	w := newScratch(proto)
	defer releaseScratch(w)
	memory := s.newBudget(r.Caller.Env, r.DB)
	defer memory.tenant.Release()
	if err := s.evaluate(ctx, r, q, w, memory); err != nil {
		return nil, err
	}
	if cap(w.Buf) > maxScratch {
		return w.Buf, nil
	}
	return bytes.Clone(w.Buf), nil
}
