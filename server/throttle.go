package server

import (
	"cmp"

	"clusternode/internal/command/core"
	"clusternode/internal/tenant"
)

// Throttling is the first stage of a command. It parks a client that must slow down, before the command has taken any
// lock. throttleClient runs before the command is parsed, and throttleCommand afterwards.

// throttleClient parks a tenant's connection if its tenant has used its turn or exceeded its rate limit, and reports
// whether it did.
func (w *worker) throttleClient(c *conn, p *inputPass) bool {
	if w.last >= p.turnEnd {
		c.park(parkTenantTurn)
		w.l.tenantTurns().Wait(p.tenant, c) // the event loop resumes it in a later round
		return true
	}
	if !c.scope.quota.Owes(w.last) {
		return false
	}
	delay := c.scope.quota.Delay(w.tick())
	if delay > 0 {
		c.parkFor(parkRateLimit, delay)
	}
	return delay > 0
}

// throttling is the outcome of throttleCommand.
type throttling uint8

const (
	unthrottled throttling = iota
	runAlone               // the command may run, but not in a batch, because the next one needs the same checks
	throttled              // the connection is parked or closing, and the command has not started
	refusedBusy            // the command has been answered with an error
)

// throttleCommand checks whether a command must wait for replication. The command ends at offset end of the input.
func (w *worker) throttleCommand(c *conn, p *inputPass, args [][]byte, end int) throttling {
	arrivedAfterFence := p.fence.queued && end > p.fence.passed
	if arrivedAfterFence && w.s.specs.readsReplica(&c.Client, w.s.lookUp(args), args) {
		return w.throttleReplicaRead(c, p, w.s.lookUp(args))
	}
	replicasLag := p.tenant.AwaitsReplicas(w.last)
	if replicasLag && mayWrite(w.s.lookUp(args), c.multi) {
		throttleTenantWrite(c, p.tenant)
		return throttled
	}
	if replicasLag || p.fence.queued {
		return runAlone
	}
	return unthrottled
}

// throttleReplicaRead parks a read until this replica has applied the writes that it has acknowledged. A busy script
// may hold up those writes for ever, so the read then gets BUSY instead. spec is nil for an unknown command.
func (w *worker) throttleReplicaRead(c *conn, p *inputPass, spec *core.Spec) throttling {
	var busy <-chan struct{}
	getsReply := !c.Has(core.ClientReplyOff | core.ClientReplySkip)
	if spec != nil && getsReply {
		busy = c.scope.busySignal(spec)
		if c.scope.getsBusy() {
			w.reject(c, spec, cmp.Or(c.loginRefusal(spec), c.scope.busyReply()))
			return refusedBusy
		}
	}
	p.fence.passed = p.length
	c.park(parkReplicaQueue)
	w.s.repl.link.AfterAppliedUnless(busy, func(applied bool) {
		if applied {
			c.wake(parkReplicaQueue)
		} else {
			c.owner.post(message{kind: messageReadBusy, c: c})
		}
	})
	return throttled
}

// throttleTenantWrite parks a write of a tenant that writes faster than the replicas receive.
func throttleTenantWrite(c *conn, t *tenant.Tenant) {
	// A proxy client that has disconnected may have sent newer commands on another connection.
	if c.proxy.pipe.clientLeft() {
		c.closing = true
		return
	}
	t.Stats.Throttled.Add(1)
	c.parkFor(parkReplicaLag, tenant.WriteRetry)
}
