package server

import (
	"sync/atomic"

	"clusternode/internal/access/acl"
	"clusternode/internal/access/proxy"
	"clusternode/internal/command/core"
	"clusternode/internal/netx/reactor"
	"clusternode/slots"
)

// localConn implements proxy.Local. Its connection stands for the client on this node: it has the client's address and
// login, and the node's limits apply to it together with the session's buffers.
type localConn struct {
	pipe reactor.Pipe // the session's end
	end  *pipeEnd

	reported proxy.Usage
	apply    func(*worker) // applyUsage, without an allocation for each report
}

// newLocalConn returns a connection that has no owner yet.
func newLocalConn(count *atomic.Int64, from *listener, addr, laddr string) *localConn {
	near, far := reactor.Pair()
	l := &localConn{pipe: near, end: &pipeEnd{Pipe: far, from: from, addr: addr, laddr: laddr, count: count}}
	l.apply = l.applyUsage
	return l
}

func (l *localConn) Pipe() reactor.Pipe { return l.pipe }

func (l *localConn) Report(u proxy.Usage) {
	l.reported = u
	l.end.with(l.apply)
}

func (l *localConn) applyUsage(w *worker) {
	c, u := l.end.c, &l.end.usage
	if *u = l.reported; u.Active {
		c.active = w.last
	}
	if u.Input > 0 {
		w.checkQuery(c)
	}
	if (u.Output > 0 || c.softSince != 0) && !c.closing {
		w.checkOutput(c)
	}
}

func (l *localConn) Authenticated() (yes bool) {
	c := l.end.c
	l.end.with(func(*worker) {
		yes = !c.s.PasswordRequired() || !c.offloaded() && c.Has(core.ClientAuthenticated)
	})
	return yes
}

func (l *localConn) Tenant() slots.Tenant { return l.end.c.scope.space() }

func (l *localConn) Redirected() bool { return l.end.redirected.Load() }

func (l *localConn) Permits(spec *core.Spec, args [][]byte, db int) bool {
	return l.end.c.scope.permits(spec, args, db)
}

func (l *localConn) Denial(spec *core.Spec, args [][]byte, db int, inMulti bool) (text string) {
	c := l.end.c
	u := c.scope.restricted()
	if u == nil {
		return ""
	}
	v, where := new(acl.Checker).Check(u, spec, args, db), acl.TopLevel
	if v.Reason == acl.Allowed {
		return ""
	}
	if text = "NOPERM " + v.Message(u, spec); inMulti {
		where = acl.InMulti
	}
	l.end.with(func(w *worker) {
		c.s.logDenial(c, denialEvent(v, u, where, spec, args), args)
		w.countRejection(spec, text)
		c.scope.countRejection(spec, text)
	})
	return text
}

func (l *localConn) Lend(q *proxy.Queue) { l.end.lent.Store(q) }
