//go:build integration

package sharedtest

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/testing/poll"
)

const shareFunctions = "CLUSTER CONFIG SET cluster-shared-functions yes"

// library has one function of the same name, which returns result.
func library(name, result string) string {
	return fmt.Sprintf("#!lua name=%s\nredis.register_function{function_name='%[1]s', callback=function() return '%s' end, flags={'no-writes'}}", name, result)
}

// libraries lists them as name=result.
func (n *node) libraries() string {
	var list []string
	v, _ := n.Do("FUNCTION", "LIST", "WITHCODE") // empty while the node loads
	for _, l := range v.Elems {
		list = append(list, client.FieldOf(l, "library_name")+"="+strings.Split(client.FieldOf(l, "library_code"), "'")[3])
	}
	slices.Sort(list)
	return strings.Join(list, " ")
}

func awaitLibraries(t *testing.T, want string, nodes ...*node) {
	t.Helper()
	for _, n := range nodes {
		poll.Until(t, func() bool { return n.libraries() == want }, "the libraries "+want)
	}
}

func TestFunctionCommands(t *testing.T) {
	t.Parallel()
	nodes := form(t, "--appendonly yes --appendfsync always", "", "--replica-read-only no", "--cluster-witness yes")
	a, b, replica, witness := nodes[0], nodes[1], nodes[2], nodes[3]
	primaries := []*node{a, b, witness}
	replica.replicate(a)

	a.do("FUNCTION LOAD", library("one", "1"))
	b.do("FUNCTION LOAD", library("one", "other"))
	b.do("FUNCTION LOAD", library("extra", "1"))
	require.Regexp(t, "^MOVED [0-9]+ "+a.Addr+"$", witness.reply("FCALL one 0"))
	require.Regexp(t, "^MOVED [0-9]+ "+a.Addr+"$", witness.reply("FCALL_RO one 0"))
	require.Regexp(t, "^MOVED ", b.reply("FCALL missing 0"), "b has no slots either")
	require.Equal(t, "other", b.reply("FCALL one 0"))
	require.Equal(t, "ERR Function not found", a.reply("FCALL extra 0"))
	require.Equal(t, "ERR Function not found", replica.reply("FCALL extra 0"))
	require.Regexp(t, "'extra' is missing on "+a.id+".*'one' differs between", a.reply(shareFunctions))
	b.do("FUNCTION FLUSH")
	change(nodes, 1, shareFunctions)
	awaitLibraries(t, "one=1", a, b, replica)

	for _, n := range primaries {
		require.Equal(t, "two", n.reply("FUNCTION LOAD", library("two", "2")))
	}
	require.Equal(t, "2", b.reply("FCALL two 0"))
	require.Equal(t, "2", a.info("rdb_changes_since_last_save"))
	require.Equal(t, []string{"three", "three", "three"}, inParallel(primaries, "FUNCTION LOAD", library("three", "3")))
	require.Equal(t, "ERR Library 'two' already exists", a.reply("FUNCTION LOAD", library("two", "changed")))
	require.Equal(t, "ERR Function two already exists", witness.reply("FUNCTION LOAD", strings.Replace(library("two", "2"), "name=two", "name=twin", 1)))
	require.Contains(t, a.reply("FUNCTION LOAD", "#!lua name=broken\n("), "Error compiling function")
	require.Contains(t, a.reply("FUNCTION LOAD", library("large", strings.Repeat("x", 8<<20))), "limited to 8 MiB")
	require.Contains(t, a.reply("FUNCTION FLUSH NOW"), "only supports")
	require.Regexp(t, "^READONLY ", replica.reply("FUNCTION DELETE two"))
	multi := a.session()
	multi("MULTI")
	require.Equal(t, "ERR Command not allowed inside a transaction", multi("FUNCTION FLUSH"))
	require.Contains(t, multi("EXEC"), "EXECABORT")
	awaitLibraries(t, "one=1 three=3 two=2", witness)
	require.Equal(t, "2", witness.reply("FCALL two 0"))

	dump := a.do("FUNCTION DUMP").Str
	for _, n := range primaries {
		n.do("FUNCTION DELETE two")
	}
	require.Equal(t, []string{"OK", "OK", "OK"}, inParallel(primaries, "FUNCTION DELETE three"))
	for _, n := range primaries {
		require.Equal(t, "ERR Library not found", n.reply("FUNCTION DELETE two"))
	}
	awaitLibraries(t, "one=1", a, b, replica)
	require.Equal(t, []string{"OK", "OK", "OK"}, inParallel(primaries, "FUNCTION RESTORE", dump))
	b.do("FUNCTION LOAD REPLACE", library("one", "new"))
	require.Equal(t, "ERR Library one already exists", a.reply("FUNCTION RESTORE", dump))
	awaitLibraries(t, "one=new three=3 two=2", a, b, replica, witness)

	// A primary installs nothing during a pause, and imports no slots before it has the libraries.
	b.do("CLIENT PAUSE 600000 WRITE")
	a.do("FUNCTION FLUSH")
	poll.Contains(t, "write pause", func() string { return b.problems() }, "the pause to be reported")
	require.Equal(t, "one=new three=3 two=2", b.libraries())
	imports := []string{"CLUSTER SETSLOT 1 IMPORTING " + a.id, "CLUSTER SYNCSLOTS ESTABLISH " + a.id + " name 2 2"}
	for _, command := range imports {
		require.Regexp(t, "^TRYAGAIN .* write pause", b.reply(command))
	}
	b.do("CLIENT UNPAUSE")
	b.do(imports[0])
	require.Empty(t, b.libraries())
	awaitLibraries(t, "", a, replica)

	a.do("FUNCTION RESTORE", dump, "FLUSH")
	change(nodes, 0, "CLUSTER CONFIG SET cluster-shared-functions no")
	require.Equal(t, "0", a.status("libraries"))
	b.do("FUNCTION DELETE one")
	require.Equal(t, "three=3 two=2", b.libraries())
	a.restart()
	awaitLibraries(t, "one=1 three=3 two=2", a)
}

func TestLaterNodeAndFailover(t *testing.T) {
	t.Parallel()
	const both = "--cluster-shared-users yes --cluster-shared-functions yes --cluster-durability sync"
	nodes := form(t, both, both, both)
	a, b, c := nodes[0], nodes[1], nodes[2]
	a.do("ACL SETUSER app on >pw ~* +@all")
	a.do("FUNCTION LOAD", library("one", "1"))
	b.replicate(a)

	later := start(t, sharable)
	later.do("ACL SETUSER stray on nopass")
	later.do("FUNCTION LOAD", library("stray", "1"))
	a.meet(later)
	poll.Contains(t, "cluster_state:ok", func() string { return later.do("CLUSTER INFO").Str }, "the node to serve")
	require.Equal(t, "app default", later.users())
	later.login("app", "pw")
	awaitLibraries(t, "one=1", later)

	a.do("FUNCTION LOAD", library("two", "2"))

	// The old primary misses a change, and the new one must make up for it.
	poll.Equal(t, "1", func() string { return a.info("in_sync_replicas") }, "the replica to be in sync")
	a.Crash()
	poll.Equal(t, "one", func() string { return c.reply("FUNCTION LOAD REPLACE", library("one", "new")) }, "a change without the primary")
	poll.Equal(t, "master", func() string { return b.info("role") }, "the failover")
	awaitLibraries(t, "one=new two=2", b)
	b.do("FUNCTION DELETE two")
	a.restart()
	awaitLibraries(t, "one=new", a, b, c, later)
	require.Equal(t, "slave", a.info("role"))
	awaitCurrent(t, b, a)
	a.login("app", "pw")

	// A node that was reset keeps its users, and does not get the cluster's changes any more.
	admin := later.login("app", "pw")
	require.Equal(t, "OK", admin("CLUSTER RESET"))
	poll.Equal(t, "off", func() string { return later.status("state") }, "the reset")
	require.Equal(t, "OK", admin("ACL SETUSER own on"))
	require.Equal(t, "app default", b.users())
}

func TestPromotedReplicaKeepsNewerLibraries(t *testing.T) {
	t.Parallel()
	nodes := form(t, "--cluster-durability async", "", "") // a synchronous primary would refuse FUNCTION LIST meanwhile
	a, replica := nodes[0], start(t, sharable+"--enable-debug-command yes --cluster-durability async")
	a.do("CLUSTER DELSLOTSRANGE 0 16383") // without slots, no lease holds the new primary back
	change(nodes, 0, shareFunctions)
	a.meet(replica)
	replica.replicate(a)
	change(append(nodes, replica), 0, "FUNCTION LOAD", library("one", "old"))

	replica.do("DEBUG DROP-CLUSTER-PACKET-FILTER -2")
	a.do("FUNCTION LOAD REPLACE", library("one", "new"))
	awaitLibraries(t, "one=new", replica)
	replica.do("CLUSTER FAILOVER TAKEOVER")
	poll.Until(t, func() bool {
		require.Equal(t, "one=new", replica.libraries())
		return strings.Contains(replica.problems(), "a majority of the voters")
	}, "the new primary to hesitate")
	replica.do("DEBUG DROP-CLUSTER-PACKET-FILTER -1")
	poll.Equal(t, "", func() string { return replica.problems() }, "the confirmation")
	require.Equal(t, "one=new", replica.libraries())
}
