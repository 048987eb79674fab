package proxy

import (
	"crypto/rand"
	"errors"
	"maps"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"clusternode/internal/command/errtext"
	"clusternode/internal/netx"
)

// linkFailures has the nodes that answer on the cluster bus, but accept no link.
type linkFailures struct {
	mu     sync.Mutex
	causes map[linkKey]string // "" while the node may have crashed or be restarting
}

// Unreachable returns the address of such a node with the cause, or "". p may be nil.
func (p *Proxy) Unreachable() string {
	if p == nil {
		return ""
	}
	t := &p.linkFailures
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Max(slices.AppendSeq([]string{""}, maps.Values(t.causes)))
}

// begin reports false if the node is already being probed.
func (t *linkFailures) begin(key linkKey) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if _, probed := t.causes[key]; probed {
		return false
	}
	if t.causes == nil {
		t.causes = map[linkKey]string{}
	}
	t.causes[key] = ""
	return true
}

func (t *linkFailures) set(key linkKey, cause error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.causes[key] = key.addr + " (" + errtext.Cause(cause) + ")"
}

func (t *linkFailures) end(key linkKey) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.causes, key)
}

const probeEvery = 500 * time.Millisecond

// probe follows a failed dial. It keeps Unreachable true even if no client needs the node again.
func (g *Group) probe(key linkKey) {
	t := &g.p.linkFailures
	if !t.begin(key) {
		return
	}
	defer t.end(key)
	for began := time.Now(); ; {
		if !netx.Sleep(g.ctx.Done(), probeEvery) {
			return
		}
		view := g.p.routes.Load().view
		host, port := view.ClientAddress(key.node, key.tls)
		if view.Failed(key.node) || net.JoinHostPort(host, strconv.Itoa(port)) != key.addr {
			return
		}
		err := g.tryLink(key, noToken)
		if err == nil {
			return
		}
		if _, refused := errors.AsType[*unusableError](err); refused || time.Since(began) > g.p.o.Host.Limits().NodeTimeout {
			t.set(key, err)
		}
	}
}

// tryLink returns nil if the node would serve the proxy on a new connection. See handshake for replaces.
func (g *Group) tryLink(key linkKey, replaces string) error {
	nc, err := g.handshake(key, rand.Text(), replaces)
	if err == nil {
		nc.Close()
	} else if !errors.Is(err, errNoLinks) {
		return err
	}
	return nil
}
