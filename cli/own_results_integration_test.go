//go:build integration

package cli

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAdviceRestoresAStraySetting(t *testing.T) {
	p := newPatient(t)
	p.form(3, 1, patientBus)
	p.do(0, "CONFIG SET maxmemory-policy allkeys-lru")
	p.pending = []string{"$0 CONFIG SET maxmemory-policy noeviction"}
	p.cure("settings-differ")
	for _, n := range p.nodes {
		reply, err := n.Do("CONFIG", "GET", "maxmemory-policy")
		require.NoError(t, err)
		require.Equal(t, "noeviction", reply.Elems[1].Str)
	}
}

func TestCallSkipsAReplacedPrimary(t *testing.T) {
	p := newPatient(t)
	p.form(3, 1, patientBus)
	p.nodes[0].Crash()
	p.await(3, "INFO replication", "role:master")
	p.await(1, "CLUSTER NODES", `master,fail - \d+ \d+ \d+ disconnected\s*(\n|$)`)
	require.Equal(t, 3, strings.Count(p.must("call $1 --only-primaries PING"), "PONG"))
}

// The order of a large set in DUMP differs between nodes.
func TestFixTakesEqualSetsForEqual(t *testing.T) {
	p := newPatient(t)
	p.form(2, 0, patientBus+" --cluster-durability async")
	add := "SADD {b}set"
	for i := range 500 {
		add += " member" + strconv.Itoa(i)
	}
	p.do(0, add+"; CLUSTER SETSLOT 3300 MIGRATING "+p.id(1))
	p.do(1, "CLUSTER SETSLOT 3300 IMPORTING "+p.id(0)+"; ASKING; "+add)
	p.must("fix $0 --yes")
	require.Equal(t, "500", p.route("SCARD", "{b}set"))
}
