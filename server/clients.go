package server

import (
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/internal/access/proxy"
	"clusternode/internal/command/core"
	"clusternode/internal/netx/sendq"
)

// clientSet registers the node's connections and counts what they use.
type clientSet struct {
	limit      clientLimit
	accounting clientAccounting // of connections with goroutines; each loop has its own
	nextID     atomic.Int64
	proxyIDs   proxy.IDSource
	links      linkSet
	byID       clientIDs
	blocked    atomic.Int64 // connections in a blocking command
}

// initConn initializes and registers a new connection.
func (s *Server) initConn(c *conn, tr transport, from *listener, addr, laddr string) {
	c.s, c.tr, c.owner, c.addr, c.laddr = s, tr, tr.owner(), addr, laddr
	c.weight.accounting = &s.clients.accounting
	if from.Proxy {
		c.ID = s.clients.proxyIDs.Next(s.bus.node.View())
	} else {
		c.ID = s.clients.nextID.Add(1)
	}
	c.Proto = 2
	c.Owner = c
	c.Listener = from.Number
	c.created = time.Now()
	c.active = s.sinceStart()
	c.waiter.Wake = c.wakeForSlotLock
	s.logOut(c)
	if from.Network == "unix" {
		c.Flags |= core.ClientUnixSocket
	} else if strings.HasPrefix(addr, "[") {
		c.Flags |= core.ClientIPv6
	}
	if c.tls != nil {
		c.Flags |= core.ClientTLS
		s.applyCertificate(c)
	}
	s.clients.byID.add(c)
}

// release unregisters a closed connection and frees its resources. The connection's owner calls it.
func (s *Server) release(c *conn) {
	s.stopWaiting(c) // this comes first, because a worker that retries its command reads its state
	s.clients.byID.remove(c.ID)
	s.tracking.Forget(&c.track, &c.Client)
	c.scope.quota.Leave()
	s.ks.CancelWait(&c.waiter)
	s.clients.unweigh(&c.weight)
	if c.paused() {
		c.leavePause()
	}
	if c.imports != nil {
		s.slotMoves.EndImport(c.imports, "the connection to the source was lost")
	}
	c.out, c.held, c.later = sendq.Queue{}, held{}, nil
	c.outputDropped = true
	c.leaveHub()
	c.in, c.multi, c.queue = nil, nil, nil
	s.ks.Pool().FreeBuffer(&c.inBuf)
	s.abandonWatches(c)
	s.endMonitor(c)
	if c.proxy.link != nil {
		s.clients.links.end(c.proxy.link)
	}
}

// clientIDs finds connections by their client ID.
type clientIDs struct {
	mu sync.RWMutex
	m  map[int64]*conn // guarded by mu
}

func (t *clientIDs) add(c *conn) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.m == nil {
		t.m = make(map[int64]*conn)
	}
	t.m[c.ID] = c
}

func (t *clientIDs) remove(id int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.m, id)
}

// find returns the connection with an ID, or nil if it has been closed.
func (t *clientIDs) find(id int64) *conn {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return t.m[id]
}
