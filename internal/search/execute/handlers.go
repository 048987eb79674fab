package execute

import (
	"errors"
	"strings"
	"time"

	"clusternode/internal/access/fanout"
	"clusternode/internal/command/core"
	"clusternode/internal/search/plan"
	"clusternode/internal/search/query"
	"clusternode/internal/search/reply"
	"clusternode/internal/search/request"
	"clusternode/internal/search/text"
	"clusternode/resp"
)

// Handlers returns the handlers of the query commands by their full names.
func (e *Executor) Handlers() map[string]core.Handler {
	return map[string]core.Handler{
		"ft.search":      e.counted(e.query(request.KindSearch)),
		"ft.aggregate":   e.counted(e.query(request.KindAggregate)),
		"ft.hybrid":      e.counted(e.query(request.KindHybrid)),
		"ft.tagvals":     e.counted(e.query(request.KindTagValues)),
		"ft.spellcheck":  e.counted(e.spellCheck),
		"ft.profile":     e.counted(e.profile),
		"ft.explain":     replying(e.explain((*resp.Writer).BulkString)),
		"ft.explaincli":  replying(e.explain(writeLines)),
		"ft.cursor|read": replying(e.cursorCommand),
		"ft.cursor|gc":   replying(e.collectCursors),
		"ft.cursor|del":  replying(e.cursorCommand),
	}
}

// A handler either writes a reply or returns an error.
type handler func(*core.Ctx) error

func replying(h handler) core.Handler {
	return func(x *core.Ctx) {
		if err := h(x); err != nil {
			x.W.Error(errorReply(err))
		}
	}
}

const errOverLimit = fanout.ReplyError("OOM Not enough memory available to execute the query: used memory exceeds maxmemory, and search-on-oom is fail")

// admit applies search-on-oom.
func (e *Executor) admit(x *core.Ctx) error {
	if !e.options.Settings.Load().FailOnOOM {
		return nil
	}
	if limit := x.Env.Settings.MaxMemory.Load(); limit > 0 && x.KS.UsedMemory()-x.KS.PendingFree() > limit {
		return errOverLimit
	}
	return nil
}

func (e *Executor) counted(h handler) core.Handler {
	return replying(func(x *core.Ctx) error {
		start := time.Now()
		err := e.admit(x)
		if err == nil {
			err = h(x)
		}
		e.queries.Add(1)
		e.nanoseconds.Add(int64(time.Since(start)))
		if err != nil {
			e.failures.Add(1)
		}
		return err
	})
}

func (e *Executor) query(kind request.Kind) handler {
	return func(x *core.Ctx) error {
		c, err := e.newCall(x, kind, x.Args[2:])
		defer c.command.Memory.Release()
		if err != nil {
			return err
		}
		if c.plan.Cursor != nil && c.plan.CanDefer() && e.upgraded() {
			return c.aggregateWithCursor()
		}
		if err := c.run(); err != nil {
			return err
		}
		if c.plan.Cursor != nil {
			return c.writeWithCursor()
		}
		c.write()
		return nil
	}
}

func (c *call) write() {
	w := c.x.W
	switch c.plan.Kind {
	case request.KindSearch:
		reply.Search(w, c.plan, c.page, c.warnings)
	case request.KindAggregate:
		reply.Aggregate(w, c.rows[plan.Main], c.warnings)
	case request.KindHybrid:
		reply.Hybrid(w, c.rows[plan.Main], c.warnings, time.Since(c.start))
	case request.KindTagValues:
		w.Set(len(c.tags))
		for _, tag := range c.tags {
			w.BulkString(tag)
		}
	}
}

func (e *Executor) profile(x *core.Ctx) error {
	r, err := request.ParseProfile(x.Args[2:])
	if err != nil {
		return err
	}
	c, err := e.newCall(x, r.Kind, r.Args)
	defer c.command.Memory.Release()
	if err != nil {
		return err
	}
	if c.plan.Cursor != nil {
		return errors.New("FT.PROFILE does not support cursors. Leave out WITHCURSOR")
	}
	c.profile = &reply.Profile{Parsing: time.Since(c.start)}
	if err := c.run(); err != nil {
		return err
	}
	c.profile.Total = time.Since(c.start)
	if !r.Limited {
		c.profile.Plan = explanation(c.plan)
	}
	c.profile.Write(x.W, c.write)
	return nil
}

// explain accepts the options of FT.SEARCH or FT.AGGREGATE, because clients send whole requests.
func (e *Executor) explain(write func(*resp.Writer, string)) handler {
	return func(x *core.Ctx) error {
		kind, args := request.KindSearch, x.Args[2:]
		if _, err := request.ParseSearch(args); err != nil {
			kind = request.KindAggregate
		}
		c, err := e.newCall(x, kind, args)
		if err == nil {
			write(x.W, explanation(c.plan))
		}
		return err
	}
}

func explanation(p *plan.Plan) string {
	s := &p.Selections[plan.Main]
	return query.Explain(s.Query, p.Def, func(word string) string { return text.Stem(s.Language, word) })
}

func writeLines(w *resp.Writer, text string) {
	w.Array(strings.Count(text, "\n") + 1)
	for line := range strings.SplitSeq(text, "\n") {
		w.SimpleString(strings.ReplaceAll(line, "\r", " "))
	}
}
