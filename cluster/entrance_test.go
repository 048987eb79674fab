package cluster

import (
	"testing"
	"time"

	"clusternode/slots"

	"github.com/stretchr/testify/require"
)

// The expected endpoints are those of Valkey 9.1.
func TestClientEndpoints(t *testing.T) {
	all := ClientEndpoints{"192.0.2.2", "2001:db8::2", 81, 82}
	for name, c := range map[string]struct {
		clients   ClientEndpoints
		preferred EndpointType
		by        Entrance
		host      string
		port      int
	}{
		"IPv4":                 {all, EndpointIP, Entrance{}, "192.0.2.2", 81},
		"IPv6 with TLS":        {all, EndpointIP, Entrance{IPv6: true, TLS: true}, "2001:db8::2", 82},
		"another family":       {ClientEndpoints{IPv4: "192.0.2.2"}, EndpointIP, Entrance{IPv6: true}, "10.0.0.2", 7000},
		"another kind of port": {ClientEndpoints{Port: 81}, EndpointIP, Entrance{TLS: true}, "10.0.0.2", 7100},
		"hostname preferred":   {all, EndpointHostname, Entrance{}, "two.test", 81},
		"a cluster-listener":   {all, EndpointIP, Entrance{Listener: 1, IPv6: true}, "127.0.0.1", 7002},
		"none":                 {ClientEndpoints{}, EndpointIP, Entrance{IPv6: true, TLS: true}, "10.0.0.2", 7100},
	} {
		m := lone(nil)
		m.cfg.PreferredEndpoint = c.preferred
		peer := withPeer(m, "2", func(r *Record) {
			r.TLSPort, r.Hostname, r.clients = 7100, "two.test", c.clients
			r.Outer[0] = slots.Endpoint{Host: "127.0.0.1", Port: 7002}
		})
		v := m.view()
		i := v.find(peer.id)
		want := slots.Endpoint{Host: c.host, Port: c.port}
		require.Equal(t, want, c.by.Endpoint(v.Table.Node(slots.NodeIndex(i+1))), name)
		listed := v.slotNode(i, c.by)
		require.Equal(t, want, slots.Endpoint{Host: listed.Host, Port: listed.Port}, name)
		host, port := v.ClientAddress(peer.id, false)
		require.Equal(t, slots.Endpoint{Host: "10.0.0.2", Port: 7000}, slots.Endpoint{Host: host, Port: port}, name)

		saved, err := ParseConf(m.conf())
		require.NoError(t, err, name)
		require.Equal(t, c.clients, New(m.cfg, saved, time.Second, 1).nodes[peer.id].rec.clients, name)
	}
}
