package server

import (
	"cmp"
	"math"
	"strings"

	"clusternode/internal/errtext"
)

var (
	errNoBusBind = errtext.Phrase("No bind address is configured, but it is required for the Cluster bus.")
	errNoBusPort = errtext.Phrase("Redis port number too high. Cluster communication port is 10,000 port numbers higher than your Redis port. " +
		"Your Redis port number must be 55535 or less.")
)

// defaultBusPort is the bus port without cluster-port. It is derived from the client port of
// the bus's own kind, or from the other one if the node does not have that.
func defaultBusPort(port, tlsPort int, tlsCluster bool) int {
	if tlsCluster {
		return cmp.Or(tlsPort, port) + busPortOffset
	}
	return cmp.Or(port, tlsPort) + busPortOffset
}

// missingPort explains that a node lacks the kind of client port that a directive selects.
func (s *Server) missingPort(directive string) string {
	if s.cfg.Bool(directive) {
		return "has no tls-port, but " + directive + " is enabled"
	}
	return "has only a tls-port, but " + directive + " is disabled"
}

// primaryAddress is where this replica connects to its primary; port 0: nowhere new. Only
// followTopology calls it.
//
// If the primary lacks the kind of port that tls-replication selects, an existing link to it is
// kept. A link to an earlier primary must end, so the other port is returned, where connections fail.
func (b *bus) primaryAddress() (host string, port int) {
	v, secure := b.node.View(), b.s.cfg.Bool("tls-replication")
	id := v.MyPrimaryID()
	if host, port = v.ClientAddress(id, secure); port != 0 {
		b.followedID, b.warnedNoPort = id, ""
		return host, port
	}
	if host, port = v.ClientAddress(id, !secure); port == 0 {
		return "", 0 // its address comes with a later table
	}
	if text := id + " " + b.s.missingPort("tls-replication"); text != b.warnedNoPort {
		b.warnedNoPort = text
		b.s.log.Warning("Cannot connect for replication: the primary %s", text)
	}
	if _, _, follows := b.s.followed(); follows && id == b.followedID {
		return "", 0
	}
	b.followedID = id
	return host, port
}

// isBusPrimary reports whether the address is the plain or the TLS one of this replica's
// primary. Its data stays valid for an election when tls-replication changes.
func (s *Server) isBusPrimary(host string, port int) bool {
	if !s.busReplica() {
		return false
	}
	v := s.bus.node.View()
	primary, plain := v.ClientAddress(v.MyPrimaryID(), false)
	_, secure := v.ClientAddress(v.MyPrimaryID(), true)
	return (port == plain || port == secure) && strings.EqualFold(primary, host)
}

// checkAddress refuses a configuration that leaves the bus no address to listen on.
func (b *bus) checkAddress() error {
	switch {
	case len(b.s.cfg.Strings("bind")) == 0:
		return errNoBusBind
	case b.config().BusPort > math.MaxUint16:
		return errNoBusPort
	}
	return nil
}

// rebind applies CONFIG SET bind to the bus. A node announces one IP address for
// its client port and its bus port, so they have to move together.
func (b *bus) rebind() error {
	bind := b.s.cfg.Strings("bind")
	if len(bind) == 0 {
		return errNoBusBind
	}
	if err := b.node.SetBind(bind); err != nil {
		b.s.log.Warning("Failed to apply bind: %v", err)
		return errNoBind
	}
	return nil
}
