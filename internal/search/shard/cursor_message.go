package shard

import (
	"math"

	"clusternode/internal/search/cursor"
	"clusternode/internal/search/plan"
	"clusternode/internal/search/request"
)

// CursorQuestion forwards FT.CURSOR to the node that has the cursor.
type CursorQuestion struct {
	request.Cursor
	// Loads says that the sender can load the rows of a deferred cursor.
	Loads bool
	// Progress, if set, reports that it has done so.
	Progress *cursor.Progress
}

func (q *CursorQuestion) code(c *coder) {
	c.flag(&q.Delete)
	blob(c, &q.Index)
	c.bits(&q.ID)
	c.count(&q.Count)
	if !c.extension(q.Loads) {
		return
	}
	c.flag(&q.Loads)
	optional(c, &q.Progress, func(c *coder, p *cursor.Progress) {
		c.count(&p.Reads)
		c.count(&p.Consumed)
		list(c, &p.Added, blob)
		blob(c, &p.Deferred)
	})
}

// CursorAnswer answers a CursorQuestion.
type CursorAnswer struct {
	Found bool
	cursor.Batch
	// Overtaken means that a Progress was refused, because another read has consumed those rows.
	Overtaken bool
}

func (a *CursorAnswer) code(c *coder) {
	c.flag(&a.Found)
	c.count(&a.Total)
	c.flag(&a.More)
	list(c, &a.Rows, blob)
	if !c.extension(len(a.Deferred) > 0 || a.Overtaken) {
		return
	}
	blob(c, &a.Deferred)
	c.count(&a.Reads)
	c.count(&a.Count)
	c.flag(&a.Overtaken)
}

// Deferred is the query of a cursor that holds references instead of rows.
type Deferred struct {
	Command plan.Command
	// Remaining is the most rows that can follow the key After, which is that of the cursor's last reference.
	Remaining int
	After     string
	Ended     bool // no document follows that key
}

func (d *Deferred) code(c *coder) {
	codeCommand(c, &d.Command)
	codeNewDefaults(c, &d.Command)
	integer(c, &d.Remaining, math.MaxInt)
	blob(c, &d.After)
	c.flag(&d.Ended)
}
