package topology

import (
	"context"
	"net"
	"strconv"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/resp"
	"clusternode/slots"
)

// PartialView is a view for the subcommands that report as much as they can. Possibly none of its nodes has a connection.
type PartialView struct {
	*View
	// ListErr says why the other nodes are unknown. If it is set, the view has only the node that was given.
	ListErr error
}

// LookPastRefusal is like Look, but also finds the cluster of a node that refuses CLUSTER NODES or DBSIZE, as it does while
// it loads its data. If all nodes refuse, the view has their addresses and errors.
func (s *Access) LookPastRefusal(addr string) (PartialView, error) {
	v, refusal := s.Look(addr)
	if !refusesForNow(refusal) {
		return PartialView{View: v}, refusal
	}
	addr, err := ParseTarget(addr)
	if err != nil {
		return PartialView{}, err
	}
	c, err := client.Dial(s.Ctx, addr, s.Who)
	if err != nil {
		return PartialView{}, err
	}
	defer c.Close()
	shards, err := c.Do("CLUSTER", "SHARDS")
	v = &View{Nodes: membersOfShards(shards, c), Flags: s.Flags, Profile: s.Profile}
	if len(v.Nodes) == 0 {
		if err == nil {
			err = refusal
		}
		v.Nodes = []*Node{{Addr: addr, Err: refusal}}
		return PartialView{View: v, ListErr: err}, nil
	}
	_ = v.Each(v.Nodes, func(n *Node) error { // Each node has its error.
		var asked *Node
		asked, n.Err = Ask(s.Ctx, n.Addr, s.Who)
		if n.Err == nil {
			asked.Conn.Close()
		}
		return nil
	})
	for _, n := range v.Nodes {
		if n.Err == nil {
			v, err = s.Look(n.Addr)
			return PartialView{View: v}, err
		}
	}
	return PartialView{View: v}, nil
}

// WithConn calls f with a node's connection, or with a temporary one if the node has only refused the commands of Ask. It
// returns an error if there is no connection.
func (s *Access) WithConn(n *Node, f func(*client.Conn)) error {
	if n.Conn != nil {
		f(n.Conn)
		return nil
	}
	if !refusesForNow(n.Err) {
		return n.Err
	}
	c, err := client.Dial(s.Ctx, n.Addr, s.Who)
	if err != nil {
		return err
	}
	defer c.Close()
	defer context.AfterFunc(s.Ctx, c.Close)()
	f(c)
	return nil
}

// refusesForNow reports whether a node has refused one command, and may still answer others.
func refusesForNow(err error) bool {
	reply := client.ErrorReply(err)
	return client.IsTransientReply(reply) || strings.HasPrefix(reply, "NOPERM")
}

// membersOfShards reads the reply to CLUSTER SHARDS that came on a connection.
func membersOfShards(shards resp.Value, c *client.Conn) (nodes []*Node) {
	var lines []Line
	for _, shard := range shards.Elems {
		for _, member := range client.Field(shard, "nodes").Elems {
			host := client.FieldOf(member, "ip")
			if host == "" { // A node that has met no other does not know its own address.
				host, _, _ = net.SplitHostPort(c.Addr)
			}
			port := client.FieldOf(member, "port")
			if tlsPort := client.FieldOf(member, "tls-port"); tlsPort != "" && (c.Secure || port == "") {
				port = tlsPort
			}
			number, _ := strconv.Atoi(port) // No node answers on port 0.
			lines = append(lines, Line{ID: client.FieldOf(member, "id"), Host: host, Port: number})
		}
	}
	for _, l := range askNetworkOf(c, lines) {
		nodes = append(nodes, &Node{Line: Line{ID: l.ID}, Addr: net.JoinHostPort(l.Host, strconv.Itoa(l.Port))})
	}
	return nodes[:min(len(nodes), slots.MaxNodes)]
}

// askNetworkOf is InNetworkOf for lines without flags.
func askNetworkOf(c *client.Conn, lines []Line) []Line {
	if len(lines) == 0 {
		return nil
	}
	info, _ := c.Text("INFO", "cluster") // After an error, the addresses for clients stay.
	id, _ := c.Text("CLUSTER", "MYID")
	for i := range lines {
		if lines[i].ID == id {
			lines[i].Flags = []string{"myself"}
		}
	}
	return InNetworkOf(c, lines, info)
}
