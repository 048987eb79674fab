//go:build integration

package cli

import (
	"strconv"
	"testing"

	"clusternode/internal/admin/topology"
)

func TestReplicaThatCannotLogIn(t *testing.T) {
	t.Parallel()
	g := (&votingNodes{t: t}).startSteady(4, "--cluster-voters", "0")
	g.startSteady(1, "--cluster-voters", "0", "--masteruser", "nobody", "--masterauth", "wrong")
	g.must("create $0 $1 $2")
	primary := g.nodes[0]
	mustDo(t, primary, "SET", "b", "")
	mustDo(t, primary, "CONFIG", "SET", "rdb-key-save-delay", strconv.FormatInt(5*topology.JoinLimit.Microseconds(), 10))
	mustDo(t, primary, "BGSAVE")
	options := " --replica --primary-id " + mustDo(t, primary, "CLUSTER", "MYID").Str
	g.must("add-node $3 $0" + options)
	g.refused("add-node $4 $0"+options, "has not connected")
	g.refused("create --if-needed $0 $1 $2 $3 $4", "has not connected")
}

// Without ROLE, the tool cannot ask the first replica whether the primary's only link is its own.
func TestReplicaThatCannotLogInWithARestrictedUser(t *testing.T) {
	t.Parallel()
	g := (&votingNodes{t: t}).startSteady(4, "--cluster-voters", "0")
	g.startSteady(1, "--cluster-voters", "0", "--masteruser", "nobody", "--masterauth", "wrong")
	for _, n := range g.nodes {
		mustDo(t, n, "ACL", "SETUSER", "admin", "on", ">secret", "~*", "+@all", "-role")
	}
	const login = " --user admin -a secret"
	g.must("create $0 $1 $2" + login)
	options := " --replica --primary-id " + mustDo(t, g.nodes[0], "CLUSTER", "MYID").Str + login
	g.must("add-node $3 $0" + options)
	g.refused("add-node $4 $0"+options, "has not connected")
}
