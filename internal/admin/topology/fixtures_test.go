package topology

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/observe/health"
	"clusternode/slots"
)

// member is a node that answers; ranges are the slots that it calls its own.
func member(t *testing.T, id, ranges string) *Node {
	set, err := slots.ParseSet(ranges)
	require.NoError(t, err)
	return &Node{Line: Line{ID: id, Flags: []string{"master"}, Slots: *set}, Addr: id + ":1", Conn: &client.Conn{}, Info: new("")}
}

// agree lets every node know the others as they are.
func agree(nodes ...*Node) *View {
	for _, n := range nodes {
		for _, other := range nodes {
			n.Peers = append(n.Peers, other.Line)
		}
	}
	return &View{Nodes: nodes}
}

func kindsOf(found []Problem) (kinds []health.Kind) {
	for _, p := range found {
		kinds = append(kinds, p.Kind)
	}
	return kinds
}

// recommended returns the arguments of the commands that a text recommends.
func recommended(text string) (commands []string) {
	for line := range strings.Lines(text) {
		if args, ok := strings.CutPrefix(line, CommandIndent+"clusternode cluster "); ok {
			commands = append(commands, strings.TrimSpace(args))
		}
	}
	return commands
}
