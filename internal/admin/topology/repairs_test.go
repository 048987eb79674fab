package topology

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

func TestRepairs(t *testing.T) {
	testrun.Tier2(t)
	const rest = "8000-16383"
	move := func(id string) map[slots.Slot]string { return map[slots.Slot]string{5: id} }
	for name, c := range map[string]struct {
		a, b   string // slots
		change func(a, b, c *Node)
		keys   [3]int // of a, b and c in slot 5
		want   []string
	}{
		"nothing": {a: "0-7999", b: rest, keys: [3]int{9, 0, 0}},
		"a move that was broken off": {
			a: "0-7999", b: rest, keys: [3]int{2, 7, 0},
			change: func(a, b, c *Node) { a.Migrating, b.Importing = move("b"), move("a") },
			want:   []string{"1 slot 5: migrating from a:1 to b:1; b:1 completes the import and receives 2 keys from a:1"},
		},
		"only the source knows of a move": {
			a: "0-7999", b: rest, change: func(a, b, c *Node) { a.Migrating = move("b") },
			want: []string{"1 slot 5: stale migrating or importing state on a:1; a:1 remains the owner"},
		},
		"only the target knows of a move": {
			a: "0-7999", b: rest, keys: [3]int{1, 3, 0}, change: func(a, b, c *Node) { b.Importing = move("a") },
			want: []string{"1 slot 5: owned by a:1, but with keys on b:1; a:1 remains the owner and receives 3 keys from b:1"},
		},
		"keys on a third node, too": {
			a: "0-7999", b: rest, keys: [3]int{1, 3, 2}, change: func(a, b, c *Node) { a.Migrating, b.Importing = move("b"), move("a") },
			want: []string{"1 slot 5: migrating from a:1 to b:1; b:1 completes the import and receives 3 keys from a:1, c:1"},
		},
		"nobody has some": {
			a: "0-4 6-7999", b: "8000-16382", keys: [3]int{0, 4, 1},
			want: []string{
				"1 slot 5: not covered; b:1 becomes the owner and receives 1 key from c:1",
				"1 slot 16383: not covered; c:1 becomes the owner",
			},
		},
		"with the autopilot, one spare gets all": {
			a: "0-7999", change: func(a, b, c *Node) {
				idle := Autopilot{State: "idle"}
				a.Autopilot, b.Autopilot, c.Autopilot = idle, idle, idle
			},
			want: []string{"8384 slots 8000-16383: not covered; b:1 becomes the owner"},
		},
		"a retired node is no such spare": {
			a: "0-7999", change: func(a, b, c *Node) {
				idle := Autopilot{State: "idle", Goal: Goal{Retiring: []string{b.ID}}}
				a.Autopilot, b.Autopilot, c.Autopilot = idle, idle, idle
			},
			want: []string{"8384 slots 8000-16383: not covered; c:1 becomes the owner"},
		},
		"two have it, the one with more keys stays": {
			a: "0-7999", b: "5 8000-16383", keys: [3]int{1, 2, 0},
			want: []string{"1 slot 5: claimed by a:1, b:1; b:1 remains the owner and receives 1 key from a:1"},
		},
		"two have it, the greater epoch stays": {
			a: "0-7999", b: "5 8000-16383", change: func(a, b, c *Node) { a.Epoch = 3 },
			want: []string{"1 slot 5: claimed by a:1, b:1; a:1 remains the owner"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			nodes := []*Node{member(t, "a", c.a), member(t, "b", c.b), member(t, "c", "")}
			if c.change != nil {
				c.change(nodes[0], nodes[1], nodes[2])
			}
			keys := keyCounts{}
			for i, n := range nodes {
				keys[n] = map[slots.Slot]int{5: c.keys[i]}
			}
			var got []string
			for _, r := range agree(nodes...).Repairs(keys) {
				got = append(got, r.String())
			}
			require.Equal(t, c.want, got)
		})
	}
}
