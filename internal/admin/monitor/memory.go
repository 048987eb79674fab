package monitor

import (
	"context"
	"fmt"

	"clusternode/internal/admin/memusage"
	"clusternode/internal/admin/topology"
	"clusternode/internal/overview"
)

// Memory samples the keys of all shards as the user of source. It takes seconds in a large cluster, so no poll runs it.
func Memory(ctx context.Context, source overview.Source) (*memusage.Result, error) {
	ctx, disconnect := context.WithCancel(ctx)
	defer disconnect()
	addr, _ := source.Entry()
	first, _, err := connect(ctx, addr, source, nil)
	if err != nil {
		return nil, err
	}
	text, err := first.Text("CLUSTER", "NODES")
	if err != nil {
		return nil, err
	}
	lines, err := topology.ParseNodes(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", addr, err)
	}
	info, _ := first.Text("INFO", "cluster") // Without it, the addresses for clients may work too.
	var v topology.View
	for _, l := range topology.WithNodeAddresses(lines, info, first.Secure) {
		if !l.Has("handshake") {
			v.Nodes = append(v.Nodes, &topology.Node{Line: l, Addr: l.Address(&topology.Node{Addr: addr})})
		}
	}
	_ = v.Each(v.Nodes, func(n *topology.Node) error { // each node has its error
		switch {
		case n.Has("myself"):
			n.Conn = first
		case n.Has("noaddr"):
			n.Err = fmt.Errorf("node %s has no known address", n.ID)
		default:
			n.Conn, _, n.Err = connect(ctx, n.Addr, source, nil)
		}
		return nil
	})
	v.Sort()
	return memusage.Analyze(ctx, &v, memusage.Options{})
}
