package chaos

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOutageExcuses(t *testing.T) {
	type faults = map[Seat]Fault
	async, fixed := Mode{}, Mode{Synchronous: true, FixedVoters: true}
	bothRestart := faults{ThePrimary: IsRestarted, SecondReplica: IsRestarted}
	for _, c := range []struct {
		round   OutageRound
		excused bool
	}{
		{OutageRound{fixed, FirstReplica, StuckInScript, faults{ThePrimary: Crashes}}, false},
		{OutageRound{fixed, FirstReplica, DiskFull, faults{ThePrimary: IsRestarted}}, false},
		{OutageRound{fixed, FirstReplica, DiskFull, faults{ThePrimary: Crashes}}, true},
		{OutageRound{async, FirstReplica, DiskFull, faults{ThePrimary: Crashes}}, false},
		{OutageRound{fixed, FirstReplica, Slow, faults{ThePrimary: IsCutOff, SecondReplica: Crashes}}, true},
		{OutageRound{fixed, FirstReplica, Starved, bothRestart}, true},
		{OutageRound{fixed, FirstReplica, Diverged, bothRestart}, false},
		{OutageRound{async, FirstReplica, Diverged, bothRestart}, true},
		{OutageRound{fixed, ThePrimary, StuckInScript, nil}, true},
		{OutageRound{fixed, ThePrimary, Loading, nil}, false},
		{OutageRound{async, ThePrimary, DiskHung, nil}, false},
		{OutageRound{async, ThePrimary, DiskFull, nil}, true},
		{OutageRound{Mode{FixedVoters: true, Autopilot: true}, ThePrimary, DiskFull, nil}, false},
	} {
		require.Equal(t, c.excused, c.round.excuse() != "", "%s", c.round)
	}
}

func TestOutageRoundsCoverEachImpairmentInEachMode(t *testing.T) {
	type pair struct {
		Mode
		Impairment
	}
	seen, pairs := map[pair]bool{}, len(Modes)*len(Impairments)
	for i := range pairs {
		r := RandomOutageRound(uint64(1000 + i))
		require.NotContains(t, r.Faults, r.Impaired)
		seen[pair{r.Mode, r.Impairment}] = true
	}
	require.Len(t, seen, pairs)
}

func TestRemedies(t *testing.T) {
	const text = "Do not run CLUSTER FORGET yet. Run:\n" +
		"    clusternode cluster failover a:1 --force\n" +
		"    clusternode cluster del-node a:1 07c3\n" +
		"    redis-cli -h a -p 1 SCRIPT KILL"
	lossless := [][]string{{"redis-cli", "-h", "a", "-p", "1", "SCRIPT", "KILL"}}
	require.Equal(t, lossless, remediesIn(text, losslessRemedy))
	require.Equal(t, [][]string{{"clusternode", "cluster", "failover", "a:1", "--force"}},
		remediesIn(text, lossyRemedy))
}
