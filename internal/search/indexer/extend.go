package indexer

import (
	"context"
	"reflect"
	"slices"
	"time"

	"clusternode/internal/search/schema"
	"clusternode/internal/search/source"
)

// textPatience is how long after the addition of a TEXT field other queries wait for it, because their
// words apply to all TEXT fields. A small index is complete by then.
const textPatience = time.Second

// extension is the progress of the scan that indexes the fields which FT.ALTER has added.
type extension struct {
	build
	oldFields int // those that all documents have
}

// adopt takes a definition that only adds fields or changes synonyms, and reports whether it did.
func (l *liveIndex) adopt(def *schema.Definition, compiled *source.Source) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !def.Extends(l.def) {
		return false
	}
	oldFields := len(l.def.Fields)
	if len(def.Fields) > oldFields {
		if l.extension.running {
			oldFields = l.extension.oldFields
		}
		now := time.Now()
		l.extension = extension{build{running: true, began: now, progressed: now}, oldFields}
		l.source.Store(compiled)
		l.todo.extend = true
		l.owner.building.Store(l, nil)
		l.announceLocked()
	}
	if l.todo.extend || !reflect.DeepEqual(l.def.Synonyms, def.Synonyms) {
		l.todo.redefine = true
		l.startWriterLocked()
		l.hurryWriter()
	}
	l.def = def
	return true
}

// finishExtension opens the new fields to queries, unless yet more have been added.
func (w *writer) finishExtension() {
	l := w.live
	w.extension = scan{}
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.todo.extend {
		l.build.took = time.Since(l.extension.began)
		l.extension = extension{}
		l.announceLocked()
	}
}

// bypass says whether a query may be answered before an extension ends.
type bypass struct {
	began     time.Time // of the extension that it is about
	allowed   bool
	notBefore time.Time
}

func (r *Reader) findBypass(ctx context.Context) bypass {
	l := r.live
	l.mu.Lock()
	e, def := l.extension, l.def
	l.mu.Unlock()
	b := bypass{began: e.began}
	if !e.running || r.scope.UsesOnly == nil || !r.scope.UsesOnly(e.oldFields) {
		return b
	}
	b.allowed = true
	if slices.ContainsFunc(def.Fields[e.oldFields:], func(f schema.Field) bool { return f.Type == schema.Text && !f.NoIndex }) {
		wait := time.Until(e.began.Add(textPatience))
		if deadline, ok := ctx.Deadline(); ok {
			wait = min(wait, time.Until(deadline)/2)
		}
		b.notBefore = time.Now().Add(wait)
	}
	return b
}

// lacksFieldsLocked reports whether the query must wait for an extension.
func (r *Reader) lacksFieldsLocked() bool {
	return r.live.extension.running && (!r.bypass.allowed || time.Now().Before(r.bypass.notBefore))
}

// extendedAgainLocked reports whether fields were added after findBypass.
func (r *Reader) extendedAgainLocked() bool {
	e := &r.live.extension
	return e.running && e.began != r.bypass.began
}
