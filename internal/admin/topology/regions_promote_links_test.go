package topology

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestUnlinkedFrom(t *testing.T) {
	coordinator := &Node{Peers: []Line{
		{ID: "self", Linked: true, Flags: []string{"myself"}},
		{ID: "started"},
		{ID: "silent", Linked: true, Flags: []string{"fail?"}},
		{ID: "without a lease", Linked: true, Flags: []string{"master", "fail"}},
		{ID: "stopped"},
	}}
	var running []*Node
	for _, id := range []string{"self", "started", "silent", "without a lease", "unknown"} {
		running = append(running, &Node{Line: Line{ID: id}, Addr: id})
	}
	require.Equal(t, "started, silent", names(coordinator.unlinkedFrom(running)))
}
