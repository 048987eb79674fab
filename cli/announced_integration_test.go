//go:build integration && !race

package cli

import (
	"net"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// closedPort returns a port on which nothing listens.
func closedPort(t *testing.T) string {
	port, err := testserver.FreePort()
	require.NoError(t, err)
	return strconv.Itoa(port)
}

func TestProbeNamesTheWrongAddress(t *testing.T) {
	p, port := newPatient(t), closedPort(t)
	p.form(2, 0, "")
	probe := "CLUSTER PROBE " + p.id(1)
	require.Equal(t, "OK", p.do(0, probe))
	p.rejects(1, probe, "cannot probe itself")
	p.rejects(0, "CLUSTER PROBE nobody", "Unknown node")

	p.do(1, "CONFIG SET cluster-announce-port "+port)
	p.await(0, "CLUSTER NODES", ":"+port+"@")
	p.rejects(0, probe, "client address 127.0.0.1:"+port)
	p.do(1, "CONFIG SET cluster-announce-bus-port "+port)
	p.await(0, "CLUSTER NODES", "@"+port)
	p.rejects(0, probe, "cluster bus address 127.0.0.1:"+port)
}

func TestCreateWarnsOfAnAddressForOtherClients(t *testing.T) {
	p, port := newPatient(t), closedPort(t)
	p.add(2, "")
	p.add(1, "--cluster-announce-client-port "+port)
	got := run(t, p.words("create --yes $0 $1 $2")...)
	require.Zero(t, got.status, got)
	require.Contains(t, got.out+got.err, "127.0.0.1:"+port)
}

func TestAddNodeWaitsForTheReplica(t *testing.T) {
	testrun.Tier3(t)
	p := newPatient(t)
	p.form(1, 0, "")
	p.add(1, "--masteruser nobody --masterauth wrong")
	p.refused("add-node $1 $0 --replica", "has not connected to its primary")
}

func TestClientsGetTheAddressOfTheirFamily(t *testing.T) {
	p := newPatient(t)
	p.form(2, 0, "--bind 127.0.0.1 ::1")
	p.do(1, "CONFIG SET cluster-announce-client-ipv4 192.0.2.1 cluster-announce-client-ipv6 2001:db8::1 "+
		"cluster-announce-client-port 1")
	p.await(0, "CLUSTER NODES", `192\.0\.2\.1:1@`)
	p.rejects(0, "GET a", "MOVED 15495 192.0.2.1:1")

	_, port, _ := net.SplitHostPort(p.nodes[0].Addr)
	_, err := testserver.Do(net.JoinHostPort("::1", port), "GET", "a")
	require.ErrorContains(t, err, "MOVED 15495 2001:db8::1:1")
}
