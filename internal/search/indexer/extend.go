package indexer

import (
	"reflect"
	"slices"
	"strings"
	"time"

	"clusternode/internal/search/schema"
	"clusternode/internal/search/source"
)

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
	began   time.Time // of the extension that it is about
	allowed bool
}

func (r *Reader) findBypass() bypass {
	l := r.live
	l.mu.Lock()
	e, def := l.extension, l.def
	l.mu.Unlock()
	if !e.running || r.scope.UsesOnly == nil {
		return bypass{began: e.began}
	}
	// A FILTER may name a new field, which then decides what the index contains.
	namedInFilter := func(f schema.Field) bool { return def.Filter != "" && strings.Contains(def.Filter, f.Name) }
	allowed := !slices.ContainsFunc(def.Fields[e.oldFields:], namedInFilter) && r.scope.UsesOnly(e.oldFields)
	return bypass{e.began, allowed}
}

// lacksFieldsLocked reports whether the query must wait for an extension.
func (r *Reader) lacksFieldsLocked() bool { return r.live.extension.running && !r.bypass.allowed }

// extendedAgainLocked reports whether fields were added after findBypass.
func (r *Reader) extendedAgainLocked() bool {
	e := &r.live.extension
	return e.running && e.began != r.bypass.began
}
