package cli

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/monitor"
	"clusternode/internal/admin/topology"
	"clusternode/internal/overview"
	"clusternode/slots"
)

// subjects are a primary that gives slots away in both ways, its replica, another primary, and one that fell silent.
func subjects(t *testing.T, now time.Time) map[string]*monitor.Member {
	a, b, c, d := member(t, "a", "0-9999"), member(t, "b", "10000-15000"), member(t, "c", "15001-16383"), member(t, "d", "")
	a.Migrating = map[slots.Slot]string{7: "b", 8: "b"}
	d.Flags, d.Primary = []string{"slave"}, "a"
	c.Flags = append(c.Flags, "fail")
	agree(a, b, c, d)
	out := map[string]*monitor.Member{}
	for _, n := range []*topology.Node{a, b, c, d} {
		out[n.ID] = &monitor.Member{Addr: n.Addr, Heard: now, Own: n.Line, Listed: n.Line,
			Info: "db0:keys=10,expires=0\r\ninstantaneous_ops_per_sec:5\r\nused_memory:2048\r\nconnected_clients:3\r\nmaster_link_status:up\r\nmaster_repl_offset:5000\r\nslave_repl_offset:900\r\n"}
	}
	out["a"].Exports = []overview.Migration{{Slots: [][2]int{{100, 200}}, Target: "b", State: "snapshotting", Message: "3 of 4 keys sent"}}
	out["c"].Heard = now.Add(-5 * time.Second)
	return out
}

func TestWatchState(t *testing.T) {
	now := time.Date(2024, 2, 29, 12, 0, 0, 0, time.Local)
	st := stateOf(subjects(t, now), now)
	summary, table, _ := strings.Cut(st.text(), "\n\n")
	require.Equal(t, now.Format(time.RFC3339)+"  15001 of 16384 slots, 20 keys, 10 ops/s, 4.00K, max lag 4.00K, 1 of 4 nodes unreachable, migrating slots",
		unwrapped(t, summary))
	require.Equal(t, `ADDRESS  SLOTS    KEYS  OPS/S  MEMORY  CLIENTS  LAG    STATE
a:1      10000    10    5      2.00K   3        -      ok
  d:1    replica  10    5      2.00K   3        4.00K  ok
b:1      5001     10    5      2.00K   3        -      ok
c:1      1383     -     -      -       -        -      no reply 5 s, failed

Slot migrations:
a:1 -> b:1  100-200  snapshotting: 3 of 4 keys sent
a:1 -> b:1  7-8  key by key
`, table)
}

func TestWatchShowsRegions(t *testing.T) {
	now := time.Now()
	all := subjects(t, now)
	members := map[string]*monitor.Member{"a": all["a"], "d": all["d"]}
	const regions = "# Cluster\r\ncluster_region_state:on\r\ncluster_region_active:east\r\n"
	members["a"].Info += regions + "cluster_region:east\r\n"
	members["d"].Info += regions + "cluster_region:west\r\ncluster_region_lag_ms:1500\r\n"
	st := stateOf(members, now)
	require.Contains(t, st.summary(), ", east active, west standby (lag 1.5 s)")
	require.Regexp(t, `(?s)ADDRESS +REGION +SLOTS.* d:1 +west +replica .* 1\.5s +ok`, st.text())
}

func TestWatchExpectsFailover(t *testing.T) {
	now := time.Now()
	members := subjects(t, now)
	members["d"].Own.Primary = "c"
	members["d"].Info = "master_link_down_since_seconds:5\r\n"
	require.Contains(t, stateOf(members, now).summary(), "failover expected")
	members["d"].Info = "master_link_down_since_seconds:60\r\n"
	require.NotContains(t, stateOf(members, now).summary(), "failover expected")
}

func TestWatchShowsScaling(t *testing.T) {
	now := time.Now()
	members := subjects(t, now)
	members["b"].Info += "# Cluster\r\ncluster_autopilot_state:working\r\ncluster_autopilot_slots_moved:1024\r\ncluster_autopilot_slots_total:4096\r\n"
	require.Contains(t, stateOf(members, now).summary(), "scaling: 1024 of 4096 slots moved (25%)")
}

func TestScreen(t *testing.T) {
	var out bytes.Buffer
	s := openScreen(&out)
	s.draw("one\ntwo\n")
	s.close()
	require.Equal(t, enterScreen+"\x1b[Hone\x1b[K\ntwo\x1b[K\x1b[J"+leaveScreen+"one\ntwo\n", out.String())
	require.Equal(t, "1\n... 2 more lines", cut("1\n2\n3\n", 2))
	require.Equal(t, "1\n2\n3\n", cut("1\n2\n3\n", 3))
}
