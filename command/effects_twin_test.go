package command

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/difftest"
	"clusternode/resp"
)

// playable says that the history's command can be run without a server, and is none
// that fills it.
func (n *node) playable(args []string) bool {
	if len(args) == 0 || slices.Contains([]string{"config", "client", "debug", "multi", "exec", "command", "hello"}, strings.ToLower(args[0])) {
		return false
	}
	argv := byteArgs(args...)
	s, _ := n.c.Env.Table.Resolve(argv)
	return s != nil && s.Handler != nil && s.ArityOK(len(argv)) && !s.Is(Admin)
}

// contents is everything in a database but the stamps of accesses.
func (n *node) contents(db int) string {
	was := n.c.C.DB
	defer func() { n.c.C.DB = was }()
	n.c.C.DB = db
	var keys []string
	for _, k := range n.do("KEYS", "*").Elems {
		keys = append(keys, k.Str)
	}
	slices.Sort(keys)
	var b strings.Builder
	for _, k := range keys {
		fmt.Fprintf(&b, "%q %s %s %s", k, n.do("TYPE", k), n.do("PEXPIRETIME", k), n.do("DEBUG", "DIGEST-VALUE", k))
		switch n.do("TYPE", k).Str {
		case "hash":
			all := n.do("HKEYS", k).Elems
			slices.SortFunc(all, func(x, y resp.Value) int { return strings.Compare(x.Str, y.Str) })
			for _, f := range all {
				fmt.Fprintf(&b, " %q %s", f.Str, n.do("HPEXPIRETIME", k, "FIELDS", "1", f.Str))
			}
		case "stream":
			for _, g := range n.do("XINFO", "GROUPS", k).Elems {
				g.Elems[3].Str = "" // consumers who got nothing are not replicated
				fmt.Fprintf(&b, " %s", g)
			}
		}
		b.WriteByte('\n')
	}
	return b.String()
}

// replica is a second node that gets the effects of the first one, by a clock that
// is wrong.
type replicaNode struct{ *node }

func (r replicaNode) apply(db int, stream [][]string) {
	r.c.C.DB = db
	for _, args := range stream {
		switch args[0] {
		case "MULTI", "EXEC":
		default:
			v := r.do(args...)
			require.False(r.t, v.IsError(), "%q: %s", args, v)
		}
	}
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
		n := newNode(t, Families()...)
		twin := replicaNode{newNode(t, Families()...)}
		twin.asReplica(true)
		twin.c.Now += int64(r.IntN(100_000)) - 50_000
		var played []string
		for _, st := range g.History(150).Steps {
			if !n.playable(st.Args) {
				continue
			}
			played = append(played, st.String())
			n.c.Now += int64(r.IntN(3)) * int64(r.IntN(2000))
			twin.c.Now += int64(r.IntN(3)) * int64(r.IntN(2000))
			twin.apply(n.effectsOf(st.Args...))
		}
		twin.c.Now = n.c.Now
		twin.asReplica(false) // a client does not see what has expired
		for db := range 4 {
			mine := n.contents(db)
			require.Equal(t, mine, twin.contents(db), "seed %d, database %d\n%s", seed, db, strings.Join(played, "\n"))
		}
	}
}
