package execute

import (
	"cmp"
	"context"

	"clusternode/internal/access/fanout"
	"clusternode/internal/command/core"
	"clusternode/internal/search/catalog"
	"clusternode/internal/search/query"
	"clusternode/internal/search/request"
	"clusternode/internal/search/spell"
)

func (e *Executor) spellCheck(x *core.Ctx) error {
	r, err := request.ParseSpellCheck(x.Args[2:])
	if err != nil {
		return err
	}
	s := e.options.Settings.Load()
	options := query.Options{Dialect: cmp.Or(r.Dialect, s.Dialect), Params: r.Params, MinPrefix: s.MinPrefix}
	budget := e.spellingBudget(x, x.C.DB)
	defer budget.Tenant.Release()
	var ix *catalog.Index
	var check *spell.Check
	prepare := func() (err error) {
		if ix, err = e.lookup(x, string(x.Args[1])); err == nil {
			check, err = spell.New(r, ix, e.options.Catalog.Indexes(), options, budget)
		}
		return err
	}
	if err := prepare(); err != nil { // this answer needs no other node
		return err
	}
	ctx, cancel := e.QueryContext(x, timeoutOf(x, s.Timeout, r.Timeout))
	defer cancel()
	var answers [][]byte
	rounds := 0
	err = e.options.Fanout.Run(ctx, x, fanout.Options{}, func(round *fanout.Round) (err error) {
		if rounds++; rounds > 1 {
			err = prepare()
		}
		if err == nil {
			answers, err = round.All(spell.Service, check.Question(ix))
		}
		return err
	})
	if err != nil {
		return err
	}
	for _, answer := range answers {
		if err := check.AddAnswer(answer); err != nil {
			return err
		}
	}
	if err := check.AddDictionaries(fanout.Paced(ctx, x)); err != nil {
		return err
	}
	check.Write(x.W)
	return nil
}

func (e *Executor) spellingBudget(x *core.Ctx, db int) spell.Budget {
	return spell.Budget{MaxBytes: e.options.Settings.Load().MaxQueryMemory, Tenant: x.Env.Tenants.Account(db).NewQuery()}
}

func (e *Executor) answerSpelling(ctx context.Context, r *fanout.Request) ([]byte, error) {
	q, err := spell.DecodeQuestion(r.Payload)
	if err != nil {
		return nil, err
	}
	// The client's name is resolved again, because the coordinator may have missed the change of an alias.
	ix := e.options.Catalog.Indexes().Resolve(r.DB, string(r.Caller.Args[1]))
	if ix == nil || ix.Name != q.Index || ix.Layout != q.Layout {
		return nil, errOtherDefinition
	}
	if _, err := e.lookup(r.Caller, q.Index); err != nil {
		return nil, err
	}
	reader, err := e.open(ctx, r, ix, q)
	if err != nil {
		return nil, err
	}
	defer reader.Close()
	budget := e.spellingBudget(r.Caller, r.DB)
	defer budget.Tenant.Release()
	return q.Answer(fanout.Paced(ctx, r.Caller), reader.View(), budget)
}
