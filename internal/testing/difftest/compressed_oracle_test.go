//go:build oracle

package difftest

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// TestDiffCompressedLists plays histories about lists that have compressed nodes from the start.
func TestDiffCompressedLists(t *testing.T) {
	if !slices.Contains(OraclesWanted(), "redis72") {
		t.Skip("needs the oracle redis72")
	}
	t.Parallel()
	seed := envInt(t, "SEED", uint64(time.Now().UnixNano()))
	fmt.Printf("SEED=%d with compressed lists\n", seed)
	ours, oracle := binaries(t, "redis72")
	s, err := StartServers(t, ours, oracle)
	require.NoError(t, err)
	g := NewGenerator(s.name, seed)
	for played := uint64(0); played < envInt(t, "COMMANDS", 100_000)/4; {
		h := compressedListHistory(g)
		played += uint64(len(h.Steps))
		d, err := Run(s.Pair(h), h)
		require.NoError(t, err, "seed %d", seed)
		if d != nil {
			report(t, t.TempDir(), s, seed, h, d)
			return
		}
	}
}

func compressedListHistory(g *Generator) History {
	h := History{Oracle: g.oracle, Proto: 2}
	g.prepare(h)
	g.focused, g.focus = true, "l"
	h.Steps = []Step{{Args: []string{"CONFIG", "SET", "list-compress-depth", g.pick("1", "1", "2"),
		"list-max-listpack-size", g.pick("3", "5", "16", "-1")}}}
	for _, key := range g.pools["l"] {
		push := []string{"RPUSH", key}
		for i := range 100 {
			push = append(push, strings.Repeat("padding ", 20)+strconv.Itoa(i), g.pick("a", "b", "1", "2", ""))
		}
		h.Steps = append(h.Steps, Step{Args: push})
	}
	for len(h.Steps) < 150 {
		h.Steps = append(h.Steps, g.step())
	}
	return h
}
