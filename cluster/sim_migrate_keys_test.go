package cluster

import (
	"time"

	"clusternode/slots"
)

// The model of what package transfer and the server do for a migrating slot in sync mode.

// migrateTimeout is how long a source waits for each reply of the target.
const migrateTimeout = 300 * time.Millisecond

// route is what a server does with a command for the key. TryAgain stands for any wait or refusal.
func (k *roamingKey) route(v *simServer, write, asking bool) (verdict slots.Verdict, target *simNode) {
	s, view := k.s, v.n.view
	if !s.awake(v) || v.commits.Rule().Refuses || k.holds(view) {
		return slots.TryAgain, nil
	}
	unsettled := view.IsUnsettled(k.slot) && k.without != settling
	if write && (unsettled || v.guarded[k.key] || s.now < v.n.held) {
		return slots.TryAgain, nil
	}
	request := slots.Request{Slot: k.slot, Write: write, Asking: asking, Fenced: !s.leased(v.n)}
	verdict, to := view.Table.Route(request, func() (existing, missing int) {
		if v.values[k.key] == nil {
			return 0, 1
		}
		return 1, 0
	})
	if verdict == slots.Ask {
		if target = s.byID(view.Table.Node(to).ID); target == nil {
			return slots.TryAgain, nil
		}
	}
	return verdict, target
}

func (k *roamingKey) holds(view *View) bool {
	return view.Holds(k.slot) && (k.without != holdOpenings || view.Table.Migrating(k.slot) == slots.NoNode)
}

// afterCommit calls do when the slot's last write is committed, unless the server is demoted first.
func (k *roamingKey) afterCommit(v *simServer, do func()) {
	s := k.s
	needs, losses, end := min(v.commits.LastWrite(uint16(k.slot)), v.end()), v.commits.Losses(), s.now+migrateTimeout
	var check func()
	check = func() {
		switch {
		case v.n.m == nil || v.n.server != v || v.commits.Losses() != losses || s.now > end:
		case s.now >= v.n.paused && v.commits.Offset() >= needs:
			do()
		default:
			s.after(5*time.Millisecond, check)
		}
	}
	check()
}

// conversation is one MIGRATE, or one attempt to settle the slot. It excludes others, and writes to the slot.
type conversation struct {
	k          *roamingKey
	from, to   *simServer
	promotions uint64
	requests   int
	over       bool
	failed     func()
}

func (k *roamingKey) converse(from, to *simServer, failed func()) *conversation {
	from.guarded[k.key] = true
	c := &conversation{k: k, from: from, to: to, promotions: from.n.view.Promotions, failed: failed}
	c.await()
	return c
}

// await starts the timeout of the next step.
func (c *conversation) await() {
	c.requests++
	request := c.requests
	c.k.s.after(migrateTimeout, func() {
		if !c.over && c.requests == request {
			c.failed()
			c.end()
		}
	})
}

func (c *conversation) end() { c.over, c.from.guarded[c.k.key] = true, false }

func (c *conversation) authorized() bool {
	s, n := c.k.s, c.from.n
	view := *n.view
	if !c.k.holds(&view) {
		view.Held = nil
	}
	return s.awake(c.from) && s.leased(n) && view.MaySendKeys(c.k.slot, c.promotions)
}

// ask runs answer on the target, possibly seconds later. If that replies in time, then runs on the source.
func (c *conversation) ask(answer func(reply func()), then func()) {
	s := c.k.s
	c.await()
	delay := s.delay()
	if s.rand.IntN(8) == 0 {
		delay = time.Duration(s.rand.IntN(3000)) * time.Millisecond
	}
	reply := func() {
		s.after(s.delay(), func() {
			if !c.over && c.from.n.m != nil && c.from.n.server == c.from && s.now >= c.from.n.paused {
				then()
			}
		})
	}
	if s.apart(c.from.n, c.to.n) {
		return
	}
	s.after(delay, func() {
		if c.to.n.m != nil && c.to.n.server == c.to && s.now >= c.to.n.paused {
			answer(reply)
		}
	})
}

// migrate is MIGRATE without REPLACE.
func (k *roamingKey) migrate(from, to *simServer) {
	s, value := k.s, from.values[k.key]
	if verdict, _ := k.route(from, true, false); verdict != slots.Serve {
		return
	}
	sent, connection := false, int64(0)
	c := k.converse(from, to, func() {
		if sent && from.n.server == from {
			s.call(from.n, func(m *Machine) { m.Unsettle(k.slot) })
		}
	})
	accept := func(reply func()) {
		to.connections++
		connection = to.connections
		reply()
	}
	restore := func(reply func()) {
		verdict, _ := k.route(to, true, true)
		switch {
		case verdict != slots.Serve || to.fence.Refuses(k.slot, connection) && k.without != fencing:
		case to.values[k.key] != nil && k.without == "":
			k.violate("node %d replies BUSYKEY", to.n.i)
		default:
			to.write(k.key, value)
			k.step("restored")
			k.afterCommit(to, reply)
		}
	}
	remove := func() {
		if k.step("confirmed"); s.awake(from) && s.now >= from.n.held {
			from.write(k.key, nil)
			c.end()
			k.step("deleted")
		}
	}
	k.afterCommit(from, func() {
		c.ask(accept, func() {
			if sent = c.authorized(); sent {
				c.ask(restore, remove)
				k.step("sent")
			}
		})
	})
}

// runSettling has the target delete its copy while the slot is unsettled.
func (k *roamingKey) runSettling() {
	s := k.s
	s.after(20*time.Millisecond, k.runSettling)
	for _, n := range s.nodes {
		if !s.awake(n.server) || !n.view.IsUnsettled(k.slot) || n.server.guarded[k.key] {
			continue
		}
		if target := s.byID(n.view.SyncMigrationTarget(k.slot)); target != nil {
			k.settle(n.server, target.server)
		}
	}
}

func (k *roamingKey) settle(from, to *simServer) {
	s, value, ticket := k.s, from.values[k.key], k.s.rand.Uint64()
	c := k.converse(from, to, func() {})
	raise := func(reply func()) {
		to.fence.Raise(k.slot, to.connections, ticket)
		reply()
	}
	purge := func(reply func()) {
		t := to.n.view.Table
		switch {
		case !s.awake(to) || !s.leased(to.n) || s.now < to.n.held || t.Owner(k.slot) == t.Myself():
		case !to.fence.Accepts(k.slot, ticket) && k.without != fencing:
		default:
			if value != nil && to.values[k.key] == value && k.without != settling {
				s.logf("node %d deletes its copy of key %d", to.n.i, k.key)
				to.write(k.key, nil)
			}
			k.afterCommit(to, reply)
		}
	}
	c.ask(raise, func() {
		if c.authorized() {
			c.ask(purge, func() {
				s.call(from.n, func(m *Machine) { m.Settle(s.now, k.slot, c.promotions) })
				c.end()
			})
		}
	})
}
