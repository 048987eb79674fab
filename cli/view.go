package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"clusternode/internal/admin/client"
	"clusternode/slots"
)

// node is a member of the cluster: what it says of itself, or what others say if it does not answer.
type node struct {
	line
	addr        string
	conn        *client.Conn // nil if it does not answer
	err         error        // why it does not
	peers       []line
	keys        int   // in all databases
	synchronous bool  // its shard has cluster-durability sync
	lastDB      int   // the highest database that has keys
	dataless    bool  // it refuses commands that read data
	claimed     bool  // create has given it slots
	offset      int64 // replication offset, read only if its primary is unreachable

	// The monitor sets these from its last poll, in place of an open connection and of peers.
	info        *string
	fingerprint string

	migrateField, otherPort string // cached by migrateAddress
}

// view is the whole cluster as all of its nodes see it.
type view struct {
	nodes  []*node
	flags  []string         // connection options for recommended commands
	zones  map[*node]string // of the nodes that have one; set by readZones
	builds map[*node]build  // set by readZones
}

// look asks one node who belongs to the cluster, and then every node.
func (s *access) look(addr string) (*view, error) {
	target, err := parseTarget(addr)
	if err != nil {
		return nil, err
	}
	seed, err := ask(s.ctx, target, s.who)
	if err != nil {
		return nil, err
	}
	v := &view{nodes: []*node{seed}, flags: s.flags}
	for _, l := range seed.peers {
		if l.ID != seed.ID && !l.has("handshake") {
			v.nodes = append(v.nodes, &node{line: l, addr: l.address(seed)})
		}
	}
	v.each(v.nodes[1:], func(n *node) error {
		if n.has("noaddr") {
			n.err = fmt.Errorf("node %s has no known address", n.ID)
			return nil
		}
		asked, err := ask(s.ctx, n.addr, s.who)
		switch {
		case err != nil:
			n.err = err
		case asked.ID != n.ID:
			asked.conn.Close()
			n.err = wrongNode(n.addr, asked.ID, n.ID)
		default:
			*n = *asked
		}
		return nil
	})
	v.sort()
	v.recheckLinks()
	v.readOffsets()
	return v, nil
}

func (v *view) sort() {
	slices.SortFunc(v.nodes, func(a, b *node) int {
		return cmp.Or(cmp.Compare(a.Host, b.Host), cmp.Compare(a.Port, b.Port), strings.Compare(a.ID, b.ID))
	})
}

func wrongNode(addr, has, want string) error {
	return fmt.Errorf("%s has the node ID %s instead of %s: the node was reset or lost its nodes.conf, or another node took its address", addr, has, want)
}

// readInfo sets the fields that come from INFO keyspace and replication.
func (n *node) readInfo(info string) {
	n.keys, n.lastDB, n.synchronous = int(client.InfoPart(client.InfoField(info, "db0"), "keys")), 0, client.InfoField(info, "cluster_durability") != ""
	for db, keys := range client.ParseKeyspace(info) {
		n.keys, n.lastDB = n.keys+keys, max(n.lastDB, db)
	}
}

// infoSection is a section of INFO, or "" if the node does not answer or the user lacks the permission.
func (n *node) infoSection(name string) string {
	switch {
	case n.conn == nil:
		return ""
	case n.info != nil:
		return *n.info
	}
	if info, err := n.conn.Text("INFO", name); err == nil {
		return info
	}
	return ""
}

// address is where the node is; one that does not know its own address is where the other one was reached.
func (l *line) address(seed *node) string {
	host := l.Host
	if host == "" && !l.has("noaddr") {
		host, _, _ = net.SplitHostPort(seed.addr)
	}
	return net.JoinHostPort(host, strconv.Itoa(l.Port))
}

// ask connects to a node and reads what it says.
func ask(ctx context.Context, addr string, who client.Credentials) (*node, error) {
	c, err := client.Dial(ctx, addr, who)
	if err != nil {
		return nil, err
	}
	n := &node{addr: addr, conn: c}
	if err := n.refresh(); err != nil {
		c.Close()
		return nil, err
	}
	c.Endure()
	return n, nil
}

// refresh reads again what the node says of itself and of others.
func (n *node) refresh() error {
	info, err := n.conn.Text("INFO", "keyspace", "replication")
	if client.ErrorReply(err) != "" { // before Redis 7, INFO takes one section
		info, err = n.conn.Text("INFO", "keyspace")
	}
	if err != nil && client.ErrorReply(err) == "" { // without INFO, only database 0 is counted
		return err
	}
	commands := [][]string{{"CLUSTER", "NODES"}, {"DBSIZE"}}
	if n.readInfo(info); n.synchronous || n.dataless { // a shard that waits refuses DBSIZE, or holds its reply
		commands = commands[:1]
	}
	replies, err := n.conn.All(commands...)
	if err != nil {
		return err
	}
	if n.peers, err = parseNodes(replies[0].Str); err != nil {
		return fmt.Errorf("%s: %w", n.addr, err)
	}
	if len(replies) > 1 {
		n.keys += int(client.IntegerOf(replies[1]) - client.InfoPart(client.InfoField(info, "db0"), "keys"))
	}
	at := slices.IndexFunc(n.peers, func(l line) bool { return l.has("myself") })
	if at < 0 {
		return fmt.Errorf("%s: the CLUSTER NODES reply has no entry with the myself flag", n.addr)
	}
	n.line = n.peers[at]
	return nil
}

func (v *view) close() {
	for _, n := range v.nodes {
		if n.conn != nil {
			n.conn.Close()
		}
	}
}

// each runs f for all nodes at once and returns all errors in their order.
func (v *view) each(nodes []*node, f func(*node) error) error {
	errs := make([]error, len(nodes))
	var all sync.WaitGroup
	var panicked atomic.Value // passed on to the caller, which may be a monitor inside a server
	for i, n := range nodes {
		all.Go(func() {
			defer func() {
				if p := recover(); p != nil {
					panicked.Store(fmt.Sprintf("%v\n%s", p, debug.Stack()))
				}
			}()
			errs[i] = f(n)
		})
	}
	if all.Wait(); panicked.Load() != nil {
		panic(panicked.Load())
	}
	return errors.Join(errs...)
}

// alive are the nodes that answer.
func (v *view) alive() []*node { return v.filter(func(n *node) bool { return n.conn != nil }) }

// primaries are those that answer.
func (v *view) primaries() []*node {
	return v.filter(func(n *node) bool { return n.conn != nil && !n.replica() })
}

func (v *view) filter(keep func(*node) bool) []*node {
	var out []*node
	for _, n := range v.nodes {
		if keep(n) {
			out = append(out, n)
		}
	}
	return out
}

func (v *view) replicasOf(id string) []*node {
	return v.filter(func(n *node) bool { return n.Primary == id })
}

// find takes an address, an id or the beginning of one.
func (v *view) find(name string) (*node, error) {
	var found []*node
	if addr, err := parseTarget(name); err == nil {
		found = v.filter(func(n *node) bool { return n.addr == addr })
	}
	if len(found) == 0 {
		found = v.filter(func(n *node) bool { return name != "" && strings.HasPrefix(n.ID, strings.ToLower(name)) })
	}
	switch len(found) {
	case 0:
		return nil, fmt.Errorf("no node of the cluster matches %q. Specify a node ID, an ID prefix or HOST:PORT. To list the nodes, run:%s", name, v.command("check"))
	case 1:
		return found[0], nil
	}
	return nil, fmt.Errorf("%q matches %d nodes: specify HOST:PORT or the full node ID, which check --json prints", name, len(found))
}

// find also takes other addresses than the nodes give each other, as host names are: who answers there says its id.
func (s *access) find(v *view, name string) (*node, error) {
	n, err := v.find(name)
	if addr, bad := parseTarget(name); err != nil && bad == nil {
		if asked, bad := ask(s.ctx, addr, s.who); bad == nil {
			asked.conn.Close()
			if n, bad := v.find(asked.ID); bad == nil {
				return n, nil
			}
		}
	}
	return n, err
}

// slotWords prints slots as arguments of a command.
func slotWords(set *slots.Set) []string {
	var out []string
	for s := range set.All() {
		out = append(out, strconv.Itoa(int(s)))
	}
	return out
}
