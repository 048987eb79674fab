//go:build integration && !race

package web_test

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/cli"
	"clusternode/internal/netx/certgen"
	"clusternode/internal/overview"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
	"clusternode/slots"
)

// viewer reads the dashboard of a running node.
type viewer struct {
	t              *testing.T
	client         *http.Client
	url            string
	user, password string
}

func do(t *testing.T, s *testserver.Server, args ...string) testserver.Value {
	t.Helper()
	v, err := s.Do(args...)
	require.NoError(t, err)
	require.False(t, v.IsError(), v.Str)
	return v
}

func openDashboard(t *testing.T, s *testserver.Server) viewer {
	port, err := testserver.FreePort()
	require.NoError(t, err)
	do(t, s, "CONFIG", "SET", "dashboard-port", strconv.Itoa(port))
	return viewer{t: t, client: &http.Client{Transport: &http.Transport{}}, url: fmt.Sprint("http://127.0.0.1:", port)}
}

func (v viewer) get(path string, into any) (status int) {
	req, err := http.NewRequest("GET", v.url+"/api/v1/"+path, nil)
	require.NoError(v.t, err)
	if v.user != "" {
		req.SetBasicAuth(v.user, v.password)
	}
	reply, err := v.client.Do(req)
	require.NoError(v.t, err)
	defer reply.Body.Close()
	require.NoError(v.t, json.NewDecoder(reply.Body).Decode(into))
	return reply.StatusCode
}

func await[T any](v viewer, path string, ok func(*T) bool) *T {
	v.t.Helper()
	var got *T
	poll.NoError(v.t, func() error {
		got = new(T)
		status := v.get(path, got)
		if status == 200 && ok(got) {
			return nil
		}
		text, _ := json.Marshal(got)
		return fmt.Errorf("status %d: %.6000s", status, text)
	})
	return got
}

func (v viewer) await(ok func(*overview.State) bool) *overview.State {
	v.t.Helper()
	return await(v, "state", ok)
}

func healthy(st *overview.State) bool {
	return st.Health.Status == overview.Healthy && !slices.ContainsFunc(st.Nodes, func(n overview.Node) bool { return n.State != overview.NodeOK })
}

func nodeAt(st *overview.State, s *testserver.Server) overview.Node {
	return st.Nodes[slices.IndexFunc(st.Nodes, func(n overview.Node) bool { return n.Address == s.Addr })]
}

func problemKinds(st *overview.State) (kinds []string) {
	for _, p := range st.Problems {
		kinds = append(kinds, p.Kind)
	}
	return kinds
}

func runCLI(t *testing.T, args ...string) (status int, out string) {
	var b bytes.Buffer
	return cli.Run(t.Context(), args, cli.Streams{In: strings.NewReader(""), Out: &b, Err: io.Discard, Getenv: func(string) string { return "" }}), b.String()
}

func ours(t *testing.T) testserver.Binary {
	bin, err := testserver.Ours()
	require.NoError(t, err)
	return bin
}

func TestStateOfASynchronousCluster(t *testing.T) {
	t.Parallel()
	nodes := testserver.StartNodes(t, ours(t), 6, "--cluster-durability", "sync", "--availability-zone", "a", "--cluster-slot-stats-enabled", "yes")
	create := []string{"create", "--yes", "--replicas", "1"}
	for _, n := range nodes {
		create = append(create, n.Addr)
	}
	status, out := runCLI(t, create...)
	require.Zero(t, status, out)
	v := openDashboard(t, nodes[0])
	do(t, nodes[0], "CONFIG", "SET", "slowlog-log-slower-than", "0")
	do(t, nodes[0], "SET", "{b}<i>\xff", "value")
	do(t, nodes[0], "CONFIG", "SET", "slowlog-log-slower-than", "-1")
	st := v.await(func(st *overview.State) bool {
		return healthy(st) && st.Nodes[1].Metrics.Keys == 1 && st.Nodes[1].Replication.LagBytes != nil
	})
	require.Equal(t, st.Self, st.Nodes[0].ID)
	require.Equal(t, [][2]int{{0, 5460}}, st.Nodes[0].Slots)
	require.Equal(t, st.Self, st.Nodes[1].Primary)
	require.Equal(t, "a", st.Nodes[1].Zone)
	require.True(t, st.Nodes[1].Durability.InSync)
	require.Contains(t, fmt.Sprint(st.SlowLog), `[SET {b}<i>\xff value]`)
	require.Empty(t, st.Notes)

	slot := slots.Of([]byte("b"))
	for _, metric := range []string{"keys", "memory", "load"} {
		got := await(v, "slots?metric="+metric, func(s *overview.SlotValues) bool {
			do(t, nodes[0], "SET", "{b}<i>\xff", strings.Repeat("v", 100_000))
			return len(s.Values) > 0 && s.Values[slot] > 0 && slices.Min(s.Values) == 0
		})
		require.Zero(t, got.Values[slot+1])
		require.False(t, got.Estimated)
	}
	v.await(func(st *overview.State) bool {
		do(t, nodes[0], "GET", "{b}<i>\xff")
		last := st.History[len(st.History)-1]
		return last.HitRate != nil && *last.HitRate == 1 && last.Latency != nil && *last.Commands > 0
	})
}

func TestProblemsAreThoseOfCheck(t *testing.T) {
	t.Parallel()
	nodes := testserver.StartCluster(t, ours(t), 3, "--cluster-node-timeout", "2000")
	for _, n := range nodes { // an open slot would keep the mode from starting
		poll.Contains(t, "cluster_durability:sync", func() string { return do(t, n, "INFO", "replication").Str })
	}
	do(t, nodes[1], "ACL", "SETUSER", "<b>", "on")
	do(t, nodes[0], "CLUSTER", "SETSLOT", "5", "MIGRATING", do(t, nodes[1], "CLUSTER", "MYID").Str)
	do(t, nodes[1], "CLUSTER", "SETSLOT", "5", "IMPORTING", do(t, nodes[0], "CLUSTER", "MYID").Str)
	v := openDashboard(t, nodes[0])
	st := v.await(func(st *overview.State) bool {
		return slices.Equal(problemKinds(st), []string{"open-slots", "users-differ", "no-replica"})
	})
	require.Equal(t, overview.Degraded, st.Health.Status)
	require.Equal(t, [][2]int{{5, 5}}, st.Migrations[0].Slots)
	var checked struct{ Problems []struct{ Text string } }
	_, out := runCLI(t, "check", "--json", nodes[0].Addr)
	require.NoError(t, json.Unmarshal([]byte(out), &checked))
	require.Equal(t, "S"+checked.Problems[0].Text[1:], st.Problems[0].Text+"\n    "+st.Problems[0].Commands[0])
	require.Equal(t, checked.Problems[1].Text, st.Problems[1].Text)
	require.True(t, await(v, "slots?metric=memory", func(s *overview.SlotValues) bool { return len(s.Values) > 0 && s.Values[0] == 0 }).Estimated)

	require.NoError(t, nodes[2].Signal(syscall.SIGSTOP))
	st = v.await(func(st *overview.State) bool {
		return nodeAt(st, nodes[2]).Failed && nodeAt(st, nodes[2]).State == overview.NodeStale && st.Health.Status == overview.Down
	})
	require.Subset(t, problemKinds(st), []string{"unreachable", "uncovered-slots"})
	require.NoError(t, nodes[0].Stop(time.Minute), "a hung node does not delay the shutdown")
}

func TestUserSeesWhatEachNodeAllows(t *testing.T) {
	t.Parallel()
	nodes := testserver.StartCluster(t, ours(t), 3, "--cluster-node-timeout", "60000", "--slowlog-log-slower-than", "0")
	do(t, nodes[0], "ACL", "SETUSER", "ann", "on", ">pass", "+cluster|nodes", "+info", "+slowlog|get")
	do(t, nodes[1], "ACL", "SETUSER", "ann", "on", ">pass", "+cluster|nodes")
	do(t, nodes[2], "ACL", "SETUSER", "ann", "on", ">another", "+@all")
	admin := openDashboard(t, nodes[0])
	admin.await(func(st *overview.State) bool { return len(st.Nodes) == 3 && nodeAt(st, nodes[2]).Metrics != nil })

	ann := admin
	ann.user, ann.password = "ann", "another"
	require.Equal(t, 401, ann.get("state", new(any)))
	require.Contains(t, do(t, nodes[0], "ACL", "LOG").String(), "ann")
	ann.password = "pass"
	st := ann.await(func(st *overview.State) bool {
		return len(st.Nodes) == 3 && nodeAt(st, nodes[1]).State == overview.NodeOK && nodeAt(st, nodes[2]).State == overview.NodeDenied
	})
	require.NotNil(t, nodeAt(st, nodes[0]).Metrics)
	require.Nil(t, cmp.Or(nodeAt(st, nodes[1]).Metrics, nodeAt(st, nodes[2]).Metrics))
	require.Contains(t, st.Notes, "This user may not run INFO on 1 node.")
	require.Equal(t, slots.Count, st.Health.CoveredSlots)
	require.NotEmpty(t, st.SlowLog)
	for _, e := range st.SlowLog {
		require.Equal(t, st.Self, e.Node)
	}

	do(t, nodes[0], "ACL", "SETUSER", "ann", "-slowlog|get")
	ann.await(func(st *overview.State) bool { return len(st.SlowLog) == 0 })
	do(t, nodes[2], "CONFIG", "SET", "requirepass", "secret")
	admin.await(func(st *overview.State) bool { return nodeAt(st, nodes[2]).State == overview.NodeDenied })
	do(t, nodes[0], "ACL", "SETUSER", "ann", "-@all")
	ann.await(func(st *overview.State) bool {
		return st.Health.Status == overview.Unknown && len(st.Nodes)+len(st.Events)+len(st.History) == 0
	})
	do(t, nodes[0], "ACL", "SETUSER", "ann", "off")
	require.Equal(t, 401, ann.get("state", new(any)))
	do(t, nodes[0], "CONFIG", "SET", "requirepass", "secret")
	require.Equal(t, 401, admin.get("state", new(any)))
}

func TestDashboardFollowsTLS(t *testing.T) {
	t.Parallel()
	files, err := certgen.WriteFiles(t.TempDir(), "127.0.0.1")
	require.NoError(t, err)
	node := testserver.Start(t, ours(t), testserver.Options{TLS: files.ClientConfig(), Args: append(files.Args(), "--cluster-enabled", "yes", "--tls-cluster", "yes")})
	do(t, node, "CLUSTER", "ADDSLOTSRANGE", "0", "16383")
	v := openDashboard(t, node)
	plain, err := v.client.Get(v.url)
	require.NoError(t, err)
	plain.Body.Close()
	require.Equal(t, 400, plain.StatusCode)

	v.url = strings.Replace(v.url, "http", "https", 1)
	through := func(c *tls.Config) *http.Client { return &http.Client{Transport: &http.Transport{TLSClientConfig: c}} }
	_, err = through(files.CA.ClientConfig()).Get(v.url)
	require.Error(t, err, "tls-auth-clients requires a certificate")
	v.client = through(files.ClientConfig())
	st := v.await(func(st *overview.State) bool { return slices.Equal(problemKinds(st), []string{"no-replica"}) })
	require.Equal(t, node.Addr, st.Nodes[0].Address)
}
