//go:build integration && !race

package cli

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAdvisedCommandsWork(t *testing.T) {
	t.Parallel()
	for _, c := range adviceCases {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			p := &patient{votingNodes: &votingNodes{t: t}, pending: c.commands, fillIn: map[string]string{}}
			c.run(p)
			require.Empty(t, p.pending)
			p.check(func(r checkResult) bool { return len(r.Problems) == 0 })
			p.requireKeys()
			p.route("SET", "probe", "1")
		})
	}
}
