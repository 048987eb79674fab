package topology

import (
	"bufio"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/resp"
)

func TestVotersAreReadFromInfoAndFromTheCommand(t *testing.T) {
	want := Voters{State: "changing", Wanted: 3, Generation: 1, Version: 4, Leader: "a", WaitsFor: "node w", IDs: []string{"a", "b", "w"},
		Former: []string{"a", "c"}, Abstaining: []string{"c"}, Witnesses: []string{"w"}, Reachable: 3, Quorum: 2}
	n := Node{Line: Line{ID: "w"}}
	n.ReadInfo(strings.ReplaceAll(`# Cluster
cluster_enabled:1
cluster_witness:1
cluster_voters_state:changing
cluster_voters_wanted:3
cluster_voters_generation:1
cluster_voters_version:4
cluster_voters_leader:a
cluster_voters_waiting_for:node w
cluster_voter_ids:a,b,w
cluster_former_voter_ids:a,c
cluster_abstaining_voter_ids:c
cluster_witness_ids:w
cluster_voters_reachable:3
cluster_quorum:2
`, "\n", "\r\n"))
	require.Equal(t, want, n.Voters)
	require.True(t, n.Witness)

	wire := "*24 +state +changing +wanted :3 +generation :1 +version :4 +leader +a +waits-for +node_w +voters *3 +a +b +w " +
		"+former *2 +a +c +abstaining *1 +c +witnesses *1 +w +reachable :3 +quorum :2 "
	reply, err := resp.ReadValue(bufio.NewReader(strings.NewReader(strings.NewReplacer(" ", "\r\n", "_", " ").Replace(wire))), resp.DefaultReplyLimits)
	require.NoError(t, err)
	require.Equal(t, want, votersOfReply(reply))
	require.False(t, votersOfReply(resp.Value{Type: '-', Str: "ERR unknown subcommand 'VOTERS'"}).Fixed())
}

func TestTheNewestVotersCount(t *testing.T) {
	a, b, w := member(t, "a", "0-100"), member(t, "b", "101-16383"), member(t, "w", "")
	v := agree(a, b, w)
	require.Equal(t, Voters{State: VotersOff, IDs: []string{"a", "b"}, Reachable: 2, Quorum: 2}, v.Voters())
	require.False(t, v.Votes(w))

	a.Voters = Voters{State: "on", Generation: 1, Version: 9, IDs: []string{"a"}}
	b.Voters = Voters{State: "on", Generation: 2, Version: 1, IDs: []string{"a", "b", "w"}, Witnesses: []string{"w"}}
	v.MarkWitnesses()
	require.Equal(t, b.Voters, v.Voters())
	require.True(t, v.Votes(w))
	require.Equal(t, []*Node{a, b}, v.Primaries())
	require.Equal(t, "witness", v.Reports()[2].Role)
	w.Conn = nil
	require.Empty(t, v.LostPrimaries())
}

func TestAdviceCountsFixedVoters(t *testing.T) {
	primary, replica, witness := member(t, "p", "0-16383"), member(t, "r", ""), member(t, "w", "")
	replica.Flags, replica.Primary, witness.Witness, primary.Conn = []string{"slave"}, "p", true, nil
	v := agree(primary, replica, witness)
	require.Equal(t, []string{"failover r:1 --takeover"}, recommended(v.RecoveryAdvice(primary)))
	replica.Voters = Voters{State: "on", Generation: 1, IDs: []string{"p", "r", "w"}}
	require.Equal(t, []string{"failover r:1 --force"}, recommended(v.RecoveryAdvice(primary)))
	replica.rolledBack = true
	require.Empty(t, recommended(v.RecoveryAdvice(primary)))
	replica.rolledBack, replica.Voters.Abstaining = false, []string{"w"}
	require.Empty(t, recommended(v.RecoveryAdvice(primary)), "a voter that is running can be repaired")
	witness.Conn = nil
	require.Equal(t, []string{"voters r:1 force"}, recommended(v.RecoveryAdvice(primary)))
	primary.Conn = replica.Conn
	require.Contains(t, v.RecoveryAdvice(witness), "add a node that can take its vote")
}

func FuzzVotersOfInfo(f *testing.F) {
	f.Add("# Cluster\r\ncluster_voters_state:on\r\ncluster_voter_ids:a,,b\r\ncluster_quorum:-1\r\n")
	f.Fuzz(func(t *testing.T, info string) { require.NotContains(t, votersOfInfo(info).IDs, "") })
}
