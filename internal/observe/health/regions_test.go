package health

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// These are in the notation of layoutOf.
const (
	activeRegion = "p*/a q*:p/a r*:p/a "
	twoRegions   = activeRegion + "s:p/b t:p/b w/b"
)

func inState(r Regions) *Layout {
	l := layoutOf(twoRegions)
	l.Regions = r
	return l
}

func withoutVoters(l *Layout) *Layout {
	l.Voters = nil
	return l
}

func TestStandbysAreHealthy(t *testing.T) {
	standby := Facts{
		Replica: true, Link: Link{Up: true}, Synchronous: true, NoFailover: true, Standby: Standby{Is: true, Lag: time.Second},
		Layout: layoutOf("p*@x/a q*:p@x/a r*:p@y/a s:p@z/b t:p@z/b w@z/b"),
	}
	require.Empty(t, kinds(standby))
	require.Empty(t, standby.NotReady())

	primary := Facts{
		Followers: []Follower{{SilentSeconds: 30, Standby: true}}, Shared: Shared{Users: true, Functions: true},
		Standby: Standby{Protected: true, OtherUsers: true, Libraries: true, Backlog: Backlog{Bytes: 60, BytesPerSecond: 1}},
	}
	require.Empty(t, kinds(primary))
}

func TestRegionAdvice(t *testing.T) {
	for layout, want := range map[string][]string{
		"p*-/a q*-:p/a r*-:p/a s:p/b": {"no replica is elected.", "clusternode cluster region HOST:PORT promote b"},
		"p*-/a q*-:p/a r*:p/a s:p/b":  {"CLUSTER VOTERS FORCE on one remaining node in region a", "only 1 of 3 voters"},
		activeRegion:                  {"has no standby region"},
		twoRegions + " x/a":           {"no synchronized standby of x, so it may lack keys after a promotion, and a switch is refused. For each shard without a node"},
		twoRegions + " u-:p/b v-:p/c": {"in region b do not respond: u. Restart them, or replace those that are permanently lost. Also, no node of the standby region c"},
	} {
		found := (&Facts{Layout: layoutOf(layout)}).Findings()
		require.Len(t, found, len(want), layout)
		for i, text := range want {
			require.Contains(t, found[i].Text, text, layout)
		}
	}
}

func TestBacklogInSeconds(t *testing.T) {
	require.EqualValues(t, maxBacklogSeconds, Backlog{Bytes: 1 << 20}.Seconds())
	for _, rate := range []float64{18e3, 1 << 20, 3e8} {
		b := Backlog{Bytes: 1 << 20, BytesPerSecond: rate}
		require.Less(t, b.Seconds(), int64(minBacklogSeconds))
		b.Bytes = b.advisedMiB() << 20
		require.InDelta(t, 3*minBacklogSeconds, b.Seconds(), minBacklogSeconds)
	}
}
