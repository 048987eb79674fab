//go:build oracle

package chaos

import (
	"fmt"
	"testing"

	"clusternode/internal/testing/testrun"
)

func playOutage(t *testing.T, name string, round OutageRound) {
	t.Run(name, func(t *testing.T) {
		t.Parallel()
		PlayOutage(t, server(t), round)
	})
}

// TestRestartBesideImpairedReplica: a restarted primary must not wait for a replica that cannot take over, while the
// other replica can. Either replica may be the one that it would prefer.
func TestRestartBesideImpairedReplica(t *testing.T) {
	t.Parallel()
	for _, impairment := range []Impairment{StuckInScript, DiskFull} {
		for _, seat := range []Seat{FirstReplica, SecondReplica} {
			playOutage(t, fmt.Sprint(seat, " is ", impairment), OutageRound{
				Mode:     Mode{Synchronous: true, FixedVoters: true},
				Impaired: seat, Impairment: impairment, Faults: map[Seat]Fault{ThePrimary: IsRestarted},
			})
		}
	}
}

// shortOutages is the number of seeds that tier 2 plays.
const shortOutages = 5

// TestOutages is the short form of TestRandomOutages.
func TestOutages(t *testing.T) {
	t.Parallel()
	for seed := range uint64(shortOutages) {
		playOutage(t, fmt.Sprint("SEED=", seed), RandomOutageRound(seed))
	}
}

// TestRandomOutages plays $ROUNDS rounds from $SEED upwards. By default, that is each impairment in each mode.
func TestRandomOutages(t *testing.T) {
	testrun.Tier3(t)
	t.Parallel()
	first := fromEnv(t, "SEED", shortOutages)
	for i := range fromEnv(t, "ROUNDS", uint64(len(Modes)*len(Impairments))) {
		playOutage(t, fmt.Sprint("SEED=", first+i), RandomOutageRound(first+i))
	}
}
