package topology

import (
	"context"
	"time"

	"clusternode/internal/admin/client"
)

// briefLimit is how long LookBriefly waits for a node. It allows for TLS and a login across continents.
const briefLimit = 3 * time.Second

// LookBriefly is Look for a cluster of which a part may drop all packets. It gives up on a node after briefLimit.
func (s *Access) LookBriefly(addr string) (*View, error) { return s.look(addr, s.askBriefly) }

// askBriefly is Ask with briefLimit.
func (s *Access) askBriefly(addr string) (*Node, error) {
	type answer struct {
		node *Node
		err  error
	}
	ctx, cancel := context.WithTimeout(s.Ctx, briefLimit)
	defer cancel()
	answered := make(chan answer)
	go func() { // The context does not end the wait for a reply.
		n, err := Ask(ctx, addr, s.Who)
		select {
		case answered <- answer{n, err}:
		case <-ctx.Done():
			if err == nil {
				n.Conn.Close()
			}
		}
	}()
	select {
	case a := <-answered:
		return a.node, a.err
	case <-ctx.Done():
		return nil, client.Unreachable(addr, ctx.Err())
	}
}

// revisit reads nodes again during a wait that must outlast their failures and restarts. A node that fails becomes
// unreachable, and the next call connects to it again.
func (v *View) revisit(s *Access, nodes []*Node) {
	_ = v.Each(nodes, func(n *Node) error { // Each node has its error.
		if n.Conn != nil {
			wait := n.Conn.Wait
			n.Conn.Wait = 0
			n.Err = n.Refresh()
			n.Conn.Wait = wait
			if n.Err != nil {
				n.Conn.Close()
				n.Conn = nil
			}
			return nil
		}
		n.takeAnswer(s.askBriefly(n.Addr))
		return nil
	})
	v.MarkRegions()
}
