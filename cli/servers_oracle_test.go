//go:build oracle

package cli

import (
	"context"
	"encoding/json"
	"io"
	"net"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
	"clusternode/migration"
)

// forServers runs a test with nodes of this project and of every oracle.
func forServers(t *testing.T, f func(t *testing.T, bin testserver.Binary)) {
	ours, err := testserver.Ours()
	require.NoError(t, err)
	bins := []testserver.Binary{ours}
	for _, name := range testserver.OracleNames {
		bin, err := testserver.Oracle(name)
		require.NoError(t, err)
		bins = append(bins, bin)
	}
	for _, bin := range bins {
		t.Run(bin.Name, func(t *testing.T) {
			if bin != ours {
				testrun.Tier3(t)
			}
			t.Parallel() // most of the time is waiting
			f(t, bin)
		})
	}
}

// create makes a cluster by the subcommand.
func create(t *testing.T, bin testserver.Binary, n int, replicas string, directives ...string) []*testserver.Server {
	t.Helper()
	servers := testserver.StartNodes(t, bin, n, directives...)
	got := run(t, append([]string{"create", "--yes", "--replicas", replicas}, addresses(servers)...)...)
	require.Zero(t, got.status, got)
	return servers
}

// createSynced is create with a replica for each primary, that has its data.
func createSynced(t *testing.T, bin testserver.Binary, directives ...string) []*testserver.Server {
	t.Helper()
	servers := create(t, bin, 6, "1", append(directives, "--repl-diskless-sync-delay", "0")...)
	for _, s := range servers {
		poll.Until(t, func() bool {
			info, err := s.Do("INFO", "replication")
			return err == nil && (client.InfoField(info.Str, "role") == "master" || client.InfoField(info.Str, "master_link_status") == "up")
		})
	}
	return servers
}

func addresses(servers []*testserver.Server) (out []string) {
	for _, s := range servers {
		out = append(out, s.Addr)
	}
	return out
}

func decode(t *testing.T, text string, into any) {
	t.Helper()
	require.NoError(t, json.Unmarshal([]byte(text), into), text)
}

func TestCreate(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		servers := create(t, bin, 6, "1")
		for _, s := range servers { // at once: create has waited for all of them
			v, err := s.Do("CLUSTER", "INFO")
			require.NoError(t, err)
			require.Contains(t, v.Str, "cluster_state:ok")
			require.Contains(t, v.Str, "cluster_known_nodes:6")
		}
		got := run(t, "check", servers[5].Addr, "--json", "--search-multiple-owners")
		require.Zero(t, got.status, got)
		var result checkResult
		decode(t, got.out, &result)
		require.Empty(t, result.Problems)
		replicas := 0
		for _, n := range result.Nodes {
			require.Zero(t, n.Keys) // nothing is left of the looks before
			if n.Role == "replica" {
				replicas++
			}
		}
		require.Equal(t, 3, replicas)

		got = run(t, "call", servers[0].Addr, "--only-masters", "PING")
		require.Zero(t, got.status, got)
		require.Equal(t, 3, strings.Count(got.out, ": PONG\n"))
		got = run(t, "call", servers[0].Addr, "CLUSTER", "BOGUS")
		require.Equal(t, exitProblems, got.status)
		require.Contains(t, got.err, "the command failed on 6 nodes")

		got = run(t, "info", servers[0].Addr)
		require.Zero(t, got.status, got)
		require.Contains(t, got.out, "0 keys in 3 primary nodes")
		again := run(t, append([]string{"create", "--yes"}, addresses(servers)...)...)
		require.Equal(t, exitProblems, again.status)
		require.Contains(t, again.err, "already belongs to a cluster of 6 nodes")
		again = run(t, append([]string{"create", "--yes", "--if-needed"}, addresses(servers)...)...)
		require.Zero(t, again.status, again)
		require.Contains(t, again.out, "already exists")
	})
}

// TestCreateRefuses what cannot become a cluster, and leaves the nodes as they were.
func TestCreateRefuses(t *testing.T) {
	t.Parallel()
	bin, err := testserver.Ours()
	require.NoError(t, err)
	servers := testserver.StartNodes(t, bin, 3)
	plain := testserver.Start(t, bin, testserver.Options{})
	port, err := testserver.FreePort()
	require.NoError(t, err)
	down := net.JoinHostPort("127.0.0.1", strconv.Itoa(port))
	addrs := addresses(servers)
	for want, args := range map[string][]string{
		"the node is not in cluster mode: start it with --cluster-enabled yes": {addrs[0], addrs[1], plain.Addr},
		down + " is unreachable (connection refused)":                          {addrs[0], addrs[1], down},
		"are the same node":        {addrs[0], addrs[1], addrs[1]},
		"use 6 nodes":              {addrs[0], addrs[1], addrs[2], "--replicas", "1"},
		"the answer was not yes":   {addrs[0], addrs[1], addrs[2], "--no-yes"},
		"must be an integer of at": {addrs[0], "--replicas", "x"},
	} {
		args = append([]string{"create"}, args...)
		if args[len(args)-1] == "--no-yes" {
			args = args[:len(args)-1]
		} else {
			args = append(args, "--yes")
		}
		got := run(t, args...)
		require.NotZero(t, got.status, want)
		require.Contains(t, got.err, want)
	}
	got := runWith(t, "yes\n", nil, append([]string{"create"}, addrs...)...)
	require.Zero(t, got.status, got)
}

// TestCallWaits as long as a command takes, or until somebody interrupts.
func TestCallWaits(t *testing.T) {
	testrun.Tier3(t)
	t.Parallel()
	bin, err := testserver.Ours()
	require.NoError(t, err)
	addr := testserver.StartNodes(t, bin, 1)[0].Addr
	got := run(t, "call", addr, "WAIT", "1", strconv.FormatInt((client.Timeout+time.Second).Milliseconds(), 10))
	require.Zero(t, got.status, got)

	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	var out strings.Builder
	status := Run(ctx, []string{"call", addr, "WAIT", "1", "0"}, Streams{In: strings.NewReader(""), Out: &out, Err: io.Discard, Getenv: func(string) string { return "" }})
	require.Equal(t, exitProblems, status)
	require.Contains(t, out.String(), "interrupted")
}

// TestCreateAfterAKill: the next one finishes what is there, wherever the one before was killed.
func TestCreateAfterAKill(t *testing.T) {
	t.Parallel()
	bin, err := testserver.Ours()
	require.NoError(t, err)
	servers := testserver.StartNodes(t, bin, 4)
	addrs := addresses(servers)
	trial, placed := [][]string{{"CLUSTER", "ADDSLOTSRANGE", "0", "16383"}, {"SET", client.ProbeKey, ""}}, [][]string{{"CLUSTER", "ADDSLOTSRANGE", "0", "5460"}}
	for i, commands := range [][][]string{placed, trial, trial} {
		for _, command := range commands {
			poll.Until(t, func() bool { v, err := servers[i].Do(command...); return err == nil && v.Str == "OK" })
		}
	}
	again := func(more ...string) {
		t.Helper()
		got := run(t, append([]string{"create", "--if-needed", "--yes"}, more...)...)
		require.Zero(t, got.status, got)
	}
	again(addrs[:3]...)

	got := run(t, "add-node", addrs[3], addrs[0])
	require.Zero(t, got.status, got)
	again(append([]string{"--replicas", "1"}, addrs...)...)
	v, err := servers[3].Do("ROLE")
	require.NoError(t, err)
	require.Equal(t, "slave", v.Elems[0].Str)
}

// readerFunc is an input that does something when it is read.
type readerFunc func(p []byte) (int, error)

func (f readerFunc) Read(p []byte) (int, error) { return f(p) }

// TestCreateLeavesALiveCluster has somebody else make a cluster of the same nodes, first while create waits for its answer, then at the very
// moment in which it begins.
func TestCreateLeavesALiveCluster(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		servers := testserver.StartNodes(t, bin, 4)
		addrs := addresses(servers)
		s := &session{Access: topology.Access{Ctx: t.Context()}, o: options{quiet: true}, out: &printer{out: io.Discard, err: io.Discard, quiet: true}}
		late, err := s.emptyNodes(addrs, (*topology.Node).Empty)
		require.NoError(t, err)
		defer late.Close()

		var out, errs strings.Builder
		answer := readerFunc(func(p []byte) (int, error) {
			got := run(t, append([]string{"create", "--yes"}, addrs[:3]...)...)
			require.Zero(t, got.status, got)
			return copy(p, "yes\n"), nil
		})
		status := Run(t.Context(), append([]string{"create"}, addrs...), Streams{In: answer, Out: &out, Err: &errs, Getenv: func(string) string { return "" }})
		require.Equal(t, exitProblems, status)
		require.Contains(t, errs.String(), addrs[0]+" already belongs to a cluster of 3 nodes")

		require.ErrorContains(t, late.Form(&s.Access, migration.Placement{Primaries: []int{0, 1, 2, 3}}), "busy")
		got := run(t, "check", addrs[0])
		require.Zero(t, got.status, got)
		got = run(t, "add-node", addrs[3], addrs[0]) // it has been emptied
		require.Zero(t, got.status, got)
	})
}

// TestCreateNamesWhatIsOutOfReach has a node whose client port refuses all but this program, and two that announce bus ports where
// nobody listens.
func TestCreateNamesWhatIsOutOfReach(t *testing.T) {
	testrun.Tier3(t)
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		servers := testserver.StartNodes(t, bin, 3)
		behind := proxy(t, servers[2].Addr, 1)
		got := run(t, "create", "--yes", servers[0].Addr, servers[1].Addr, behind)
		require.Equal(t, exitProblems, got.status, got)
		require.Contains(t, got.err, "no other node can reach "+behind+" on its client port")
		require.NotContains(t, got.err, "reach "+servers[0].Addr)

		// Two of them, as nodes of this project share a link: one that reaches the others is reached.
		var deaf []*testserver.Server
		var ports []string
		for range 2 {
			port, err := testserver.FreePort()
			require.NoError(t, err)
			ports = append(ports, strconv.Itoa(port))
			deaf = append(deaf, testserver.StartNodes(t, bin, 1, "--cluster-announce-bus-port", strconv.Itoa(port))...)
		}
		got = run(t, "create", "--yes", servers[0].Addr, deaf[0].Addr, deaf[1].Addr)
		require.Equal(t, exitProblems, got.status, got)
		for i, port := range ports {
			require.Regexp(t, "reach(es)? "+deaf[i].Addr+" on its cluster bus port "+port, got.err)
		}

		got = run(t, append([]string{"create", "--yes"}, addresses(servers)...)...) // nothing was left behind
		require.Zero(t, got.status, got)
	})
}

// proxy passes on a number of connections and refuses more.
func proxy(t *testing.T, to string, connections int) string {
	port, err := testserver.FreePort()
	require.NoError(t, err)
	l, err := net.Listen("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port)))
	require.NoError(t, err)
	t.Cleanup(func() { l.Close() })
	go func() {
		defer l.Close()
		for range connections {
			in, err := l.Accept()
			if err != nil {
				return
			}
			out, err := net.DialTimeout("tcp", to, time.Minute)
			if err != nil {
				in.Close()
				return
			}
			go func() { _, _ = io.Copy(out, in); out.Close() }() // either side may end it
			go func() { _, _ = io.Copy(in, out); in.Close() }()
		}
	}()
	return l.Addr().String()
}
