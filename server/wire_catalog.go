package server

import (
	"bytes"
	"errors"
	"strings"

	"clusternode/internal/access/acl"
	"clusternode/internal/command/core"
)

// catalogHost implements manage.Host.
type catalogHost struct{}

func (catalogHost) AllowsPrefixes(x *core.Ctx, prefixes []string, use core.KeyFlags, log bool) bool {
	w, u := workerOf(x), restrictedUser(x)
	if u == nil || w.checker.AllowsPrefixes(u, x, prefixes, use) {
		return true
	}
	if log {
		w.s.logDenial(connOf(x), acl.Event{Reason: acl.DeniedKey, Context: aclContext(x.C), Object: strings.Join(prefixes, "* ") + "*", User: u.Name()}, x.Args)
	}
	return false
}

func (catalogHost) Exclusive(x *core.Ctx, f func() error) (err error) {
	w, c := workerOf(x), connOf(x)
	w.x.Enter()
	defer w.x.Leave()
	w.exclusive(func() {
		switch text := w.deniesWrites(c, x.Spec, c.scope.denials()); {
		case text != "":
			err = errors.New(text)
		case c.scope.replays && w.repl.applier.halted():
		case !c.scope.replays && w.s.pause.holds(w.unixMillis(), x.Spec, c):
			err = errors.New("TRYAGAIN Writes were paused before the index was dropped. Repeat the command")
		default:
			x.Effects.Begin(w.propagates()) // a replica may have connected since the command began
			x.PropagateNothing()
			err = f()
			w.noteCommand(x.Spec, x.Effects.Any())
			x.Effects.EndUnit()
		}
	})
	return err
}

// placeDroppingFlush is place for a flush that may drop search indexes. Its reply waits for that.
func (w *worker) placeDroppingFlush(c *conn, spec *core.Spec, args [][]byte) verdict {
	if w.inGate || queues(&c.Client, spec) {
		return w.place(c, spec, args)
	}
	if w.l != nil {
		w.offload(c, args)
		return finished
	}
	const ok = "+OK\r\n"
	before := len(w.w.Buf)
	v := w.place(c, spec, args)
	if v == finished && len(w.w.Buf) > before && bytes.HasSuffix(w.w.Buf, []byte(ok)) {
		w.callOutside(c, func() {
			if err := w.s.search.Definitions.DropAfterFlush(&w.cx); err != nil {
				w.w.Buf = w.w.Buf[:len(w.w.Buf)-len(ok)]
				w.w.Error(err.Error())
			}
		})
	}
	return v
}
