package server

import (
	"crypto/sha256"
	"slices"

	"clusternode/internal/access/proxy"
	clientcmd "clusternode/internal/command/client"
	"clusternode/internal/command/core"
	"clusternode/pubsub"
	"clusternode/resp"
)

// This file has one node's part in the commands that the proxy sends to all nodes. See docs/internals/proxy.md.

// maxAddress bounds the addresses in a declared identity.
const maxAddress = 128

// identity returns the proxy client that the connection works for, or nil. Any goroutine may call it.
func (r *proxyRole) identity() *proxy.Identity {
	if r.pipe == nil {
		return nil
	}
	return r.pipe.client.Load()
}

// declare executes "@proxy client ID ADDR LADDR", which has no reply, and reports whether args are that command.
// Nothing verifies the claim. It changes only what the connection itself is told, and lets others unblock and close it.
func (r *proxyRole) declare(args [][]byte) bool {
	if r.pipe == nil || len(args) != 5 || string(args[0]) != "@proxy" || string(args[1]) != "client" {
		return false
	}
	id, ok := resp.ParseInt(args[2])
	if !ok || !proxy.IsClientID(id) || max(len(args[3]), len(args[4])) > maxAddress {
		return false
	}
	return r.pipe.client.CompareAndSwap(nil, &proxy.Identity{ID: id, Addr: string(args[3]), LAddr: string(args[4])})
}

func (l *localConn) Identity() *proxy.Identity { return l.end.client.Load() }

// ProxyClientID returns the ID of the proxy client that the connection works for, or 0.
func (c *conn) ProxyClientID() int64 {
	if client := c.proxy.identity(); client != nil {
		return client.ID
	}
	return 0
}

// addressed returns the connections that an ID means to the caller. The ID of an ordinary client means nothing on the
// proxy port, because each node has its own.
func (t *clientIDs) addressed(id int64, caller *conn) []*conn {
	foreign := func(c *conn) bool {
		return caller.Has(core.ClientTenant) && c.scope.account.Load().Tenant() != caller.scope.account.Load().Tenant()
	}
	if proxy.IsClientID(id) {
		return slices.DeleteFunc(t.all(), func(c *conn) bool { return c.ProxyClientID() != id || foreign(c) })
	}
	if c := t.find(id); c != nil && caller.ProxyClientID() == 0 && !foreign(c) {
		return []*conn{c}
	}
	return nil
}

// asProxyClients keeps the views of connections that work for proxy clients, under those clients' identities. It is for a
// transaction in a pinned database, which sees only its owner.
func asProxyClients(views []*clientView) (clients []*clientView) {
	for _, v := range views {
		if client := v.c.proxy.identity(); client != nil {
			named := *v
			named.ID, named.Addr, named.LAddr = client.ID, client.Addr, client.LAddr
			clients = append(clients, &named)
		}
	}
	return clients
}

// killProxyClients is CLIENT KILL for a proxy, and replies the IDs of the clients. Only a client's own node can apply
// filters to it. Its connections on other nodes match nothing but its ID.
func (s *Server) killProxyClients(x *core.Ctx, kill clientcmd.ClientKill) {
	self, byID := connOf(x), clientcmd.OnlyClientIDs(x.Args) != nil
	var killed []int64
	for _, v := range s.views(workerOf(x), self) {
		info := v.InfoSince(s.start.time)
		if byID {
			info.ID = v.c.ProxyClientID()
		}
		if !proxy.IsClientID(info.ID) || !kill.Matches(info, self.ProxyClientID()) {
			continue
		}
		if killed = append(killed, info.ID); v.c != self { // the proxy closes the caller after its reply
			s.kill(v.c)
		}
	}
	x.W.Array(len(killed))
	for _, id := range killed {
		x.W.Int(id)
	}
}

// writePatternDigests is PUBSUB NUMPAT for a proxy, which must count a pattern once, however many nodes have it. It gets
// digests, because no command reveals the patterns of other clients.
func writePatternDigests(w *resp.Writer, in *namespace) {
	var patterns []string
	in.Each(pubsub.Pattern, func(name string, _ int) { patterns = append(patterns, name) })
	w.Array(len(patterns))
	for _, name := range patterns {
		digest := sha256.Sum256([]byte(name))
		w.Bulk(digest[:16])
	}
}

// combinesPatterns reports whether a proxy's PUBSUB NUMPAT goes to several nodes. For a pinned tenant, the proxy asks only the
// owner, unless it marks the command as a repetition.
func combinesPatterns(c *core.Client) bool {
	return !c.Has(core.ClientInExec) && (!c.Tenant().Pinned() || c.Has(core.ClientMirrors))
}
