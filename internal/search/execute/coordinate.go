package execute

import (
	"context"
	"errors"
	"math"
	"time"

	"clusternode/cluster"
	"clusternode/internal/access/fanout"
	"clusternode/internal/command/core"
	"clusternode/internal/search/catalog"
	"clusternode/internal/search/index"
	"clusternode/internal/search/indexer"
	"clusternode/internal/search/plan"
	"clusternode/internal/search/reply"
	"clusternode/internal/search/request"
	"clusternode/internal/search/settings"
	"clusternode/internal/search/shard"
	"clusternode/internal/tenant"
)

// partialGrace is the time after a timeout in which a partial result may be merged and loaded.
const partialGrace = time.Second

// A call is one query on its coordinator.
type call struct {
	executor *Executor
	x        *core.Ctx
	settings *settings.Values
	start    time.Time
	command  plan.Command
	profile  *reply.Profile // nil unless the command is FT.PROFILE

	// complete rules out a partial result after a timeout.
	complete bool

	name  string // of the index, or an alias
	index *catalog.Index
	plan  *plan.Plan
	result
}

// result is what one round yields. The kind of the command decides which fields are set.
type result struct {
	page     shard.Page
	rows     [2]reply.Rows // only FT.HYBRID with WITHCURSOR has some at plan.Similar
	tags     []string
	warnings []string
}

func (e *Executor) newCall(x *core.Ctx, kind request.Kind, args [][]byte) (*call, error) {
	return e.callFor(x, string(x.Args[1]), e.newCommand(x, kind, args), x.Env.Tenants.Account(x.C.DB).NewQuery())
}

// newCommand adds this node's defaults to a query.
func (e *Executor) newCommand(x *core.Ctx, kind request.Kind, args [][]byte) plan.Command {
	s := e.options.Settings.Load()
	query := plan.Command{
		Kind: kind, Args: args, RESP2: x.W.Proto != 3, Dialect: s.Dialect, Scorer: s.Scorer,
		MinPrefix: s.MinPrefix, MaxExpansions: e.maxExpansions(s),
		MaxResults: s.MaxSearchResults, MaxRows: s.MaxAggregateResults,
	}
	if e.upgraded() {
		query.AllMatches, query.ScoresTags = true, true
		query.TanhFactor, query.MaxGroups = s.TanhFactor, s.MaxGroups
	}
	return query
}

// callFor gives a command this node's limit on memory, and plans it.
func (e *Executor) callFor(x *core.Ctx, name string, query plan.Command, memory *tenant.QueryMemory) (*call, error) {
	s := e.options.Settings.Load()
	query.MaxBytes, query.Memory = s.MaxQueryMemory, memory
	c := &call{executor: e, x: x, settings: s, start: time.Now(), name: name, command: query}
	return c, c.prepare()
}

// maxExpansions returns the limit on the terms of a pattern. Without one, a shard of release 0.4.0 would
// hold all the terms and score them differently, so a cluster that has one keeps that release's default.
func (e *Executor) maxExpansions(s *settings.Values) int {
	switch {
	case s.MaxExpansions < math.MaxInt32:
		return s.MaxExpansions
	case e.upgraded():
		return index.AnyExpansions
	}
	return 100_000
}

// upgraded reports whether all members know what was added to queries after release 0.4.0.
func (e *Executor) upgraded() bool { return e.options.Fanout.AllSupport(cluster.CapExtendedSearch) }

// prepare makes the plan for the current definition of the index.
func (c *call) prepare() error {
	ix, err := c.executor.lookup(c.x, c.name)
	if err != nil || ix == c.index {
		return err
	}
	p, err := plan.New(c.command, ix.Definition)
	if err != nil {
		return err
	}
	c.index = ix
	c.plan = p
	return nil
}

// timeoutOf returns a query's time limit, or 0. TIMEOUT can only shorten search-timeout for a
// tenant, and in a transaction or script, which delays other commands.
func timeoutOf(x *core.Ctx, usual time.Duration, own *time.Duration) time.Duration {
	if own == nil {
		return usual
	}
	longer := usual > 0 && (*own == 0 || *own > usual)
	capped := indexer.InUnit(x) || x.C.Has(core.ClientTenant)
	if longer && capped {
		return usual
	}
	return *own
}

func (c *call) timeout() time.Duration { return timeoutOf(c.x, c.settings.Timeout, c.plan.Timeout) }

func (c *call) mayBePartial() bool {
	return c.timeout() > 0 && c.settings.PartialOnTimeout && c.plan.Kind != request.KindTagValues && !c.complete
}

// context returns the context for all rounds of the command.
func (c *call) context() (context.Context, context.CancelFunc) {
	timeout := c.timeout()
	if c.mayBePartial() {
		timeout += partialGrace
	}
	return c.executor.QueryContext(c.x, timeout)
}

// An evaluation is the work of one round.
type evaluation func(context.Context, shard.Evaluator) error

// run sets the result.
func (c *call) run() error {
	ctx, cancel := c.context()
	defer cancel()
	err := c.runRounds(ctx, c.evaluate)
	if lacksMemory(err) && c.plan.Cursor == nil && c.plan.CanDefer() && c.plan.Pipeline.Discards() && c.executor.upgraded() {
		return c.aggregateInTwoPasses(ctx)
	}
	return err
}

// runReplanned is runRounds after c.command has changed.
func (c *call) runReplanned(ctx context.Context, f evaluation) error {
	p, err := plan.New(c.command, c.index.Definition)
	if err != nil {
		return err
	}
	c.plan = p
	return c.runRounds(ctx, f)
}

func (c *call) attempt(ctx context.Context, f evaluation) error {
	options := shard.Options{Profile: c.profile != nil}
	mayBePartial := c.mayBePartial()
	if mayBePartial {
		options.PartialAt = c.start.Add(c.timeout())
	}
	if err := ctx.Err(); errors.Is(err, context.Canceled) {
		return err
	}
	rounds := 0
	err := c.executor.options.Fanout.Run(ctx, c.x, fanout.Options{}, func(round *fanout.Round) error {
		if rounds++; rounds > 1 {
			if err := c.prepare(); err != nil {
				return err
			}
		}
		return c.runRound(ctx, round, options, f)
	})
	if c.profile != nil {
		c.profile.Rounds = rounds
	}
	timedOut := errors.Is(err, context.DeadlineExceeded)
	if timedOut || c.warnings != nil {
		c.executor.timeouts.Add(1)
	}
	if timedOut && mayBePartial {
		c.result = result{warnings: []string{timeoutText}}
		return nil
	}
	return err
}

func (c *call) runRound(ctx context.Context, round *fanout.Round, options shard.Options, f evaluation) error {
	evaluate := func(shards shard.Evaluator) error {
		c.result = result{}
		err := f(fanout.Paced(ctx, c.x), shards)
		if c.profile != nil {
			c.profile.Shards = nil
			for i, steps := range shards.Profile() {
				c.profile.Shards = append(c.profile.Shards, reply.ShardProfile{NodeID: round.NodeID(i), Steps: steps})
			}
		}
		return err
	}
	ran, err := round.Local(func(r *fanout.Request) error {
		reader, err := c.executor.open(ctx, r, c.index, c.command)
		if err != nil {
			return err
		}
		defer reader.Close()
		local, err := shard.NewLocal(c.plan, reader, options)
		if err != nil {
			return err
		}
		return evaluate(local)
	})
	if ran || err != nil {
		return err
	}
	c.executor.memories.Store(c.x, c.command.Memory)
	defer c.executor.memories.Delete(c.x)
	return evaluate(shard.NewGroup(c.plan, c.index.Version, round, options))
}
