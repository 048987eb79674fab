package topology

import (
	"crypto/tls"
	"fmt"
	"net"
	"slices"

	"clusternode/internal/admin/client"
	"clusternode/internal/observe/health"
)

// The tools dial IP addresses, and accept any certificate of the given CA. A client dials the endpoint that the cluster
// tells it, and compares the certificate with that.

// EndpointProblems connects to the nodes that answer as a client would. If that fails for all of them, it is only a
// warning, because the clients may run in another network or verify another name.
func (s *Access) EndpointProblems(v *View) (problems, warnings []Problem) {
	endpoints := v.endpoints()
	nodes := v.Filter(func(n *Node) bool { return n.Conn != nil && endpoints[n.ID] != "" })
	errs := make([]error, len(nodes))
	_ = v.Each(nodes, func(n *Node) error {
		errs[slices.Index(nodes, n)] = s.tryEndpoint(n, endpoints[n.ID])
		return nil
	})
	if len(nodes) > 0 && !slices.Contains(errs, nil) {
		return nil, []Problem{{health.EndpointFails,
			fmt.Sprintf("A client on this machine could use none of the addresses "+
				"that the cluster announces, such as %s: %v", endpoints[nodes[0].ID], errs[0])}}
	}
	for i, n := range nodes {
		if errs[i] != nil {
			problems = append(problems, Problem{health.EndpointFails,
				fmt.Sprintf("%s answers, but clients fail at its announced address %s: %v", n.Addr, endpoints[n.ID],
					errs[i])})
		}
	}
	return problems, nil
}

// endpoints returns the addresses that CLUSTER SHARDS gives to clients, by node ID.
func (v *View) endpoints() map[string]string {
	found, alive := map[string]string{}, v.Alive()
	if len(alive) == 0 {
		return found
	}
	conn := alive[0].Conn
	shards, _ := conn.Do("CLUSTER", "SHARDS") // An error has no elements.
	for _, shard := range shards.Elems {
		for _, member := range client.Field(shard, "nodes").Elems {
			host, port := client.FieldOf(member, "endpoint"), client.FieldOf(member, portField(conn.Secure))
			if host != "" && host != "?" && port != "" { // Otherwise, clients use the host that they have asked.
				found[client.FieldOf(member, "id")] = net.JoinHostPort(host, port)
			}
		}
	}
	return found
}

// tryEndpoint returns what fails, with the remedy.
func (s *Access) tryEndpoint(n *Node, endpoint string) error {
	const certificateAdvice = "Give the node one that is. If the clients verify another name, specify that with --sni."
	const advice = "Correct the DNS name, or the node's cluster-announce-hostname, cluster-announce-ip or " +
		"address for clients."
	conn := n.Conn
	if endpoint != n.Addr {
		var err error
		conn, err = client.DialOnce(s.Ctx, endpoint, s.Who)
		if client.ErrorReply(err) != "" { // It was reached. Other findings cover a full node or a refused login.
			return nil
		} else if err != nil {
			return fmt.Errorf("%w\n%s", err, advice)
		}
		defer conn.Close()
		if id, err := conn.Text("CLUSTER", "MYID"); err == nil && id != n.ID {
			return fmt.Errorf("it leads to the node %s. %s", id, advice)
		}
	}
	secure, isTLS := conn.Socket.(*tls.Conn)
	if !isTLS || s.Who.TLS.ServerName != "" || s.Who.TLS.VerifyConnection == nil { // It is verified, or need not be.
		return nil
	}
	host, _, _ := net.SplitHostPort(endpoint) // endpoints has joined them
	leaf := secure.ConnectionState().PeerCertificates[0]
	if namesHosts := len(leaf.DNSNames)+len(leaf.IPAddresses) > 0; namesHosts && leaf.VerifyHostname(host) != nil {
		return fmt.Errorf("the certificate is not valid for %s. %s", host, certificateAdvice)
	}
	return nil
}
