package topology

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
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/control/successor"
	"clusternode/slots"
)

// Node is a member of the cluster: what it says of itself, or what others say if it does not answer.
type Node struct {
	Line
	Addr        string
	Conn        *client.Conn // nil if it does not answer
	Err         error        // why it does not
	Peers       []Line
	Keys        int    // in all databases
	Synchronous bool   // its shard has cluster-durability sync
	LastDB      int    // the highest database that has keys and belongs to no tenant
	Dataless    bool   // it may refuse DBSIZE, so Keys comes from INFO
	RefusesUser bool   // a dashboard cannot log in, but counts it as alive because the other nodes do
	Claimed     bool   // create has given it slots
	Offset      int64  // replication offset, read only if its primary is unreachable
	Witness     bool   // it has cluster-witness yes; Primaries leaves it out
	Voters      Voters // as this node knows them; State is "" if it does not tell

	Region  string  // cluster-region; if the node does not answer, what the others say
	Standby bool    // it is outside the active region
	Regions Regions // as this node knows them; State is "" if it does not tell

	outOfSync   bool // its shard is synchronous, and it is not in the in-sync set
	diverged    bool
	neverSynced bool   // with its present shard; its keys may be those of another
	rolledBack  bool   // known only where Offset is
	newestFiles bool   // its shard has compared the files of its restarted replicas, which offsets alone cannot do
	waitsFor    string // in_sync_waiting_for
	mismatch    bool   // it has failed a verification
	impairment  successor.Impairment

	unlinkedFor   *time.Duration // master_link_down_since_seconds, or nil
	replicationID string         // known only where Offset is

	Autopilot Autopilot // likewise
	Shared    Shared
	Names     Names
	machine   string // cluster_autopilot_machine

	Pinning     slots.Pinning // cluster-pinned-from
	pinnedCount int
	tenantSlots *slots.Set // cached by holdsTenant

	// The monitor sets these from its last poll, in place of an open connection and of peers.
	Info        *string
	Fingerprint string
	PrimaryWait time.Duration // a replica's PingWait for its primary

	announced   nodeAddress
	mayNotProbe bool // it has refused CLUSTER PROBE with NOPERM

	migrateField, otherPort string // cached by migrateAddress
}

// View is the whole cluster as all of its nodes see it.
type View struct {
	Nodes  []*Node
	Flags  []string         // connection options for recommended commands
	Zones  map[*Node]string // of the nodes that have one; set by readZones
	Builds map[*Node]Build  // set by readZones

	Profile bool            // recommended commands get their login from a profile
	Proxy   *ProxyPortError // set by LookSide if the only node is a proxy port

	takeoverFirst bool // Diagnose has found a replica that awaitsTakeover
	copyFirst     bool // or a node that isCopy
}

// Look asks one node who belongs to the cluster, and then every node.
func (s *Access) Look(addr string) (*View, error) {
	return s.look(addr, func(other string) (*Node, error) { return Ask(s.Ctx, other, s.Who) })
}

// look is Look with the function that asks the nodes other than the first.
func (s *Access) look(addr string, ask func(addr string) (*Node, error)) (*View, error) {
	target, err := ParseTarget(addr)
	if err != nil {
		return nil, err
	}
	seed, err := Ask(s.Ctx, target, s.Who)
	if err != nil {
		return nil, err
	}
	v := &View{Nodes: []*Node{seed}, Flags: s.Flags, Profile: s.Profile}
	for _, l := range seed.Peers {
		if l.ID != seed.ID && !l.Has("handshake") {
			v.Nodes = append(v.Nodes, &Node{Line: l, Addr: l.Address(seed)})
		}
	}
	v.Each(v.Nodes[1:], func(n *Node) error {
		if n.Has("noaddr") {
			n.Err = fmt.Errorf("node %s has no known address", n.ID)
			return nil
		}
		n.takeAnswer(ask(s.addressOf(n)))
		return nil
	})
	v.Sort()
	v.MarkWitnesses()
	v.MarkRegions()
	v.recheckLinks()
	v.readOffsets()
	return v, nil
}

func (v *View) Sort() {
	slices.SortFunc(v.Nodes, func(a, b *Node) int {
		return cmp.Or(cmp.Compare(a.Host, b.Host), cmp.Compare(a.Port, b.Port), strings.Compare(a.ID, b.ID))
	})
}

func WrongNode(addr, has, want string) error {
	return fmt.Errorf("%s has the node ID %s instead of %s: the node was reset or lost its nodes.conf, or another node took its address", addr, has, want)
}

// ReadInfo sets the fields that come from INFO keyspace, replication and cluster.
func (n *Node) ReadInfo(info string) {
	n.Keys, n.LastDB, n.Synchronous = int(client.InfoPart(client.InfoField(info, "db0"), "keys")), 0, client.InfoField(info, "cluster_durability") != ""
	for db, keys := range client.ParseKeyspace(info) {
		if n.Keys += keys; db < slots.FirstTenantDB {
			n.LastDB = max(n.LastDB, db)
		}
	}
	n.Voters, n.Witness = votersOfInfo(info), client.InfoField(info, "cluster_witness") == "1"
	n.outOfSync = OutOfSync(info)
	n.unlinkedFor = unlinkedFor(info)
	n.diverged = client.InfoField(info, "replica_diverged") == "1"
	n.neverSynced = client.InfoField(info, "replica_never_synced") == "1"
	n.takeFindings(info)
	n.waitsFor = client.InfoField(info, "in_sync_waiting_for")
	n.Autopilot = autopilotOfInfo(info)
	n.Shared = sharedOfInfo(info)
	n.Names, n.machine = NamesOfInfo(info), client.InfoField(info, "cluster_autopilot_machine")
	n.announced = announcedOfInfo(info)
	n.readPinning(info)
	n.readRegionsOfInfo(info)
}

// infoSection is a section of INFO, or "" if the node does not answer or the user lacks the permission.
func (n *Node) infoSection(name string) string {
	switch {
	case n.Conn == nil:
		return ""
	case n.Info != nil:
		return *n.Info
	}
	if info, err := n.Conn.Text("INFO", name); err == nil {
		return info
	}
	return ""
}

// Address is where the node is; one that does not know its own address is where the other one was reached.
func (l *Line) Address(seed *Node) string {
	host := l.Host
	if host == "" && !l.Has("noaddr") {
		host, _, _ = net.SplitHostPort(seed.Addr)
	}
	return net.JoinHostPort(host, strconv.Itoa(l.Port))
}

// Ask connects to a node and reads what it says. From a proxy port, it continues on the node's client port.
func Ask(ctx context.Context, addr string, who client.Credentials) (n *Node, err error) {
	err = Enter(ctx, addr, who, func(c *client.Conn) error {
		n = &Node{Addr: c.Addr, Conn: c}
		return n.Refresh()
	})
	if err != nil {
		return nil, err
	}
	n.Conn.Endure()
	return n, nil
}

// Refresh reads again what the node says of itself and of others.
func (n *Node) Refresh() error {
	info, err := n.Conn.Text("INFO", "keyspace", "replication", "cluster")
	if client.IsFull(err) { // another command would only find the connection closed
		return err
	}
	if client.ErrorReply(err) != "" { // before Redis 7, INFO takes one section
		info, err = n.Conn.Text("INFO", "keyspace")
	}
	if err != nil && client.ErrorReply(err) == "" { // without INFO, only database 0 is counted
		return err
	}
	withoutInfo := err != nil
	commands := [][]string{{"CLUSTER", "NODES"}, {"DBSIZE"}}
	// With replica-serve-stale-data no, such a replica refuses DBSIZE just when it has to be promoted.
	unlinked := client.InfoField(info, "master_link_status") == "down" && client.InfoField(info, "master_sync_in_progress") == "0"
	stale := unlinked && client.InfoField(n.infoSection("persistence"), "loading") == "0"
	if n.ReadInfo(info); n.Synchronous || n.Dataless || stale { // a shard that waits refuses DBSIZE, or holds its reply
		commands = commands[:1]
	}
	if withoutInfo {
		state, _ := n.Conn.Text("CLUSTER", "INFO") // a broken connection fails the next commands too
		n.readPinning(state)
	}
	replies, err := n.Conn.All(commands...)
	if err != nil {
		return err
	}
	if n.Peers, err = ParseNodes(replies[0].Str); err != nil {
		return fmt.Errorf("%s: %w", n.Addr, err)
	}
	n.Peers = InNetworkOf(n.Conn, n.Peers, info)
	if len(replies) > 1 {
		n.Keys += int(client.IntegerOf(replies[1]) - client.InfoPart(client.InfoField(info, "db0"), "keys"))
	}
	at := slices.IndexFunc(n.Peers, func(l Line) bool { return l.Has("myself") })
	if at < 0 {
		return fmt.Errorf("%s: the CLUSTER NODES reply has no entry with the myself flag", n.Addr)
	}
	n.Line = n.Peers[at]
	if withoutInfo {
		reply, err := n.Conn.Do("CLUSTER", "VOTERS")
		if err != nil && client.ErrorReply(err) == "" {
			return err
		}
		n.Voters = votersOfReply(reply)
		n.Witness = slices.Contains(n.Voters.Witnesses, n.ID)
		if n.Voters.State == "" {
			return nil
		}
		if reply, err = n.Conn.Do("CLUSTER", "AUTOPILOT"); err != nil && client.ErrorReply(err) == "" {
			return err
		}
		n.Autopilot = AutopilotOfReply(reply)
	}
	if n.Regions.State != "" || withoutInfo && n.Voters.Fixed() { // no other node is known to have the command
		return n.askRegions()
	}
	return nil
}

func (v *View) Close() {
	for _, n := range v.Nodes {
		if n.Conn != nil {
			n.Conn.Close()
		}
	}
}

// Each runs f for all nodes at once and returns all errors in their order.
func (v *View) Each(nodes []*Node, f func(*Node) error) error {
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

// Alive are the nodes that answer.
func (v *View) Alive() []*Node { return v.Filter(func(n *Node) bool { return n.Conn != nil }) }

// Primaries are those that answer. A witness is not a primary.
func (v *View) Primaries() []*Node {
	return v.Filter(func(n *Node) bool { return n.Conn != nil && !n.Replica() && !n.Witness })
}

func (v *View) Filter(keep func(*Node) bool) []*Node {
	var out []*Node
	for _, n := range v.Nodes {
		if keep(n) {
			out = append(out, n)
		}
	}
	return out
}

func (v *View) ReplicasOf(id string) []*Node {
	return v.Filter(func(n *Node) bool { return n.Primary == id })
}

// SlotWords prints slots as arguments of a command.
func SlotWords(set *slots.Set) []string {
	var out []string
	for s := range set.All() {
		out = append(out, strconv.Itoa(int(s)))
	}
	return out
}

// takeAnswer replaces n with what its address has answered, unless that failed or is another node.
func (n *Node) takeAnswer(asked *Node, err error) {
	switch {
	case err != nil:
		n.Err = err
	case asked.ID != n.ID:
		asked.Conn.Close()
		n.Err = WrongNode(n.Addr, asked.ID, n.ID)
	default:
		*n = *asked
	}
}
