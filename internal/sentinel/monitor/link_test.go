package monitor

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestNodeThatRefusesTheSentinelIsDisconnected(t *testing.T) {
	for name, refuse := range map[string]func(n *node, on bool){
		"every command": (*node).refuse,
		"SUBSCRIBE": func(n *node, on bool) {
			n.refuse(on)
			n.refuses, n.disabled = false, map[bool]string{true: "SUBSCRIBE"}[on]
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := deploy(t, 1, threeHosts)
			replica := w.sentinels[0].m.groups[0].replicas[0]
			refuse(w.nodes[1], true)
			w.run(100)
			dials := w.sentinels[0].m.lastConn
			w.runUntil(5000, func() bool {
				require.Contains(t, flagsOf(replica), "disconnected")
				return false
			})
			require.LessOrEqual(t, int(w.sentinels[0].m.lastConn-dials), 3*6, "each connection is opened once a second")
			refuse(w.nodes[1], false)
			require.True(t, w.runUntil(1500, func() bool { return flagsOf(replica) == "slave" }))
		})
	}
}
