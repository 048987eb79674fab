package families

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/command/core"
	"clusternode/internal/testing/commandtest"
	"clusternode/internal/testing/difftest"
)

// playable says that the history's command can be run without a server, and is none
// that fills it.
func playable(n *commandtest.Node, args []string) bool {
	if len(args) == 0 || slices.Contains([]string{"config", "client", "debug", "multi", "exec", "command", "hello"}, strings.ToLower(args[0])) {
		return false
	}
	argv := commandtest.ByteArgs(args...)
	s, _ := n.Ctx.Env.Table.Resolve(argv)
	return s != nil && s.Handler != nil && s.ArityOK(len(argv)) && !s.Is(core.Admin)
}

// Random histories of all families leave a replica with what the primary has, though
// its clock, its chance and its settings are others.
func TestEffectsKeepReplicasEqual(t *testing.T) {
	rounds := 60
	if testing.Short() {
		rounds = 20
	}
	for seed := range rounds {
		g := difftest.NewGenerator("redis8", uint64(seed))
		r := rand.New(rand.NewPCG(uint64(seed), 1))
		n := commandtest.NewNode(t)
		twin := commandtest.ReplicaNode{Node: commandtest.NewNode(t)}
		twin.AsReplica(true)
		twin.Ctx.Now += int64(r.IntN(100_000)) - 50_000
		var played []string
		for _, st := range g.History(150).Steps {
			if !playable(n, st.Args) {
				continue
			}
			played = append(played, st.String())
			n.Ctx.Now += int64(r.IntN(3)) * int64(r.IntN(2000))
			twin.Ctx.Now += int64(r.IntN(3)) * int64(r.IntN(2000))
			twin.Apply(n.EffectsOf(st.Args...))
		}
		twin.Ctx.Now = n.Ctx.Now
		twin.AsReplica(false) // a client does not see what has expired
		for db := range 4 {
			mine := n.Contents(db)
			require.Equal(t, mine, twin.Contents(db), "seed %d, database %d\n%s", seed, db, strings.Join(played, "\n"))
		}
	}
}
