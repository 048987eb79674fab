package gossip

import (
	"fmt"
	"net"
	"net/netip"
	"strings"
	"time"

	"clusternode/cluster"
	"clusternode/internal/netx/netaddr"
)

// SetBind moves the listeners to other addresses, see Config.Bind. Links stay
// open. After an error the node may have no listener: call it again with the
// previous addresses.
func (n *Node) SetBind(bind []string) error {
	d := n.d
	return d.do(func(_ *cluster.Machine, now time.Duration) (err error) {
		closeAll(d.listeners) // first, because old and new addresses may overlap
		if d.listeners, err = listenAll(bind, d.busPort); err != nil {
			return err
		}
		for _, ln := range d.listeners {
			d.mesh.listen(ln)
		}
		d.cfg.Cluster.Listen = listenAddrs(d.listeners)
		d.configure(d.cfg.Cluster, now)
		return nil
	})
}

// listenAll opens the listeners that the directive bind asks for.
func listenAll(bind []string, port int) ([]net.Listener, error) {
	if len(bind) == 0 {
		bind = []string{"*", "-::*"}
	}
	var listeners []net.Listener
	for _, b := range bind {
		host, optional := strings.CutPrefix(b, "-")
		ln, err := netaddr.Listen(host, port)
		if err != nil {
			if optional && netaddr.Unavailable(err) {
				continue
			}
			closeAll(listeners)
			return nil, fmt.Errorf("cluster bus: %w", err)
		}
		listeners = append(listeners, ln)
		port = ln.Addr().(*net.TCPAddr).Port // all of them on the same port, if it was ours to choose
	}
	if len(listeners) == 0 {
		return nil, fmt.Errorf("cluster bus: cannot listen on port %d on any bind address", port)
	}
	return listeners, nil
}

func closeAll(listeners []net.Listener) {
	for _, ln := range listeners {
		_ = ln.Close() // the error that matters is known
	}
}

// listenAddrs describes the listeners to the machine.
func listenAddrs(listeners []net.Listener) *cluster.ListenAddrs {
	addrs := new(cluster.ListenAddrs)
	for _, ln := range listeners {
		addrs.Bound = append(addrs.Bound, ln.Addr().(*net.TCPAddr).AddrPort().Addr().Unmap().WithZone(""))
	}
	// If a sandbox hides the interfaces, the node learns its address from its first link.
	interfaces, _ := net.InterfaceAddrs()
	for _, a := range interfaces {
		if prefix, err := netip.ParsePrefix(a.String()); err == nil {
			addrs.Interfaces = append(addrs.Interfaces, prefix.Addr())
		}
	}
	return addrs
}
