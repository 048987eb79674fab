package core

import (
	"strings"

	"clusternode/resp"
)

// docsCost: all of the documentation takes about a millisecond, until it has been encoded.
func docsCost(c *Ctx) int64 {
	t := c.Env.Table
	if len(c.Args) == 2 && !t.docs[t.top[len(t.top)-1].id].encoded(c.W) {
		return 2_000_000
	}
	return int64(len(c.Args)) * 10_000
}

// commandDocs answers COMMAND DOCS: a map from names to documentation.
// Unknown names are left out.
func commandDocs(c *Ctx) {
	var list []*Spec
	if len(c.Args) == 2 {
		list = c.Env.Table.Commands()
	}
	for _, name := range c.Args[2:] {
		if s := c.Env.Table.byFullName(name); s != nil {
			list = append(list, s)
		}
	}
	c.W.Map(len(list))
	for _, s := range list {
		c.W.BulkString(s.FullName())
		c.Env.Table.docs[s.id].write(c.W, s, writeDoc)
	}
}

// docPair is one entry of a map that is written once its length is known.
type docPair struct {
	name  string
	write func()
}

func writePairs(w *resp.Writer, pairs []docPair) {
	w.Map(len(pairs))
	for _, p := range pairs {
		w.BulkString(p.name)
		p.write()
	}
}

func writeDoc(w *resp.Writer, s *Spec) {
	d := docByName()[s.FullName()]
	var pairs []docPair
	text := func(name, value string) {
		if value != "" {
			pairs = append(pairs, docPair{name, func() { w.BulkString(value) }})
		}
	}
	text("summary", d.Summary)
	text("since", d.Since)
	text("group", d.Group)
	text("complexity", d.Complexity)
	text("module", d.module)
	var flags []string
	if d.Deprecated != "" {
		flags = append(flags, "deprecated")
	}
	if d.Sys {
		flags = append(flags, "syscmd")
	}
	if flags != nil {
		pairs = append(pairs, docPair{"doc_flags", func() { writeWords(w, "", flags) }})
	}
	since, by, _ := strings.Cut(d.Deprecated, " ")
	text("deprecated_since", since)
	text("replaced_by", by)
	if d.History != nil {
		pairs = append(pairs, docPair{"history", func() { writeHistory(w, d.History) }})
	}
	if d.Args != "" {
		pairs = append(pairs, docPair{"arguments", func() { writeDocArgs(w, parseDocArgs(d.Args)) }})
	}
	if subs := s.visibleSubs(); len(subs) > 0 {
		pairs = append(pairs, docPair{"subcommands", func() {
			w.Map(len(subs))
			for _, sub := range subs {
				w.BulkString(sub.FullName())
				writeDoc(w, sub)
			}
		}})
	}
	writePairs(w, pairs)
}

func writeHistory(w *resp.Writer, history []string) {
	w.Set(len(history))
	for _, h := range history {
		version, change, _ := strings.Cut(h, " ")
		w.Array(2)
		w.BulkString(version)
		w.BulkString(change)
	}
}

func writeDocArgs(w *resp.Writer, args []docArg) {
	w.Array(len(args))
	for i := range args {
		args[i].write(w)
	}
}

func (a *docArg) write(w *resp.Writer) {
	var pairs []docPair
	text := func(name, value string) {
		if value != "" {
			pairs = append(pairs, docPair{name, func() { w.BulkString(value) }})
		}
	}
	text("name", a.name)
	text("type", a.typ)
	text("display_text", a.display)
	if a.key >= 0 {
		pairs = append(pairs, docPair{"key_spec_index", func() { w.Int(int64(a.key)) }})
	}
	if a.typ == "pure-token" || a.token != "" { // MIGRATE has one that is empty
		pairs = append(pairs, docPair{"token", func() { w.BulkString(a.token) }})
	}
	text("since", a.since)
	text("deprecated_since", a.deprecated)
	if flags := a.flags(); flags != nil {
		pairs = append(pairs, docPair{"flags", func() { writeWords(w, "", flags) }})
	}
	if a.args != nil {
		pairs = append(pairs, docPair{"arguments", func() { writeDocArgs(w, a.args) }})
	}
	writePairs(w, pairs)
}

func (a *docArg) flags() (out []string) {
	if a.optional {
		out = append(out, "optional")
	}
	if a.multiple {
		out = append(out, "multiple")
	}
	if a.perArg {
		out = append(out, "multiple_token")
	}
	return out
}
