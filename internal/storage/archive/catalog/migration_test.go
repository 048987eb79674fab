package catalog

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestBothSidesOfAMigrationCrashBeforeTheyRecordIt(t *testing.T) {
	for name, c := range map[string]struct {
		sourceTail, targetTail []byte // not uploaded
		targetSeconds          int    // for which it outlives the source
		gap                    bool
	}{
		"complete":                 {},
		"the source lacks a write": {sourceTail: []byte{0}, gap: true},
		"the target lacks a write": {targetTail: []byte{0}, gap: true},
		"time for a third owner":   {targetSeconds: 2, gap: true},
	} {
		t.Run(name, func(t *testing.T) {
			m := newModel(t)
			source, target := m.shard("0-3", 0), m.shard("4-16383", 0)
			m.pass(1)
			source.write(0)
			source.cut()
			m.pass(c.targetSeconds)
			target.stream = append(target.stream, 0)
			target.cut()
			source.stream = append(source.stream, c.sourceTail...)
			target.stream = append(target.stream, c.targetTail...)
			m.pass(3)
			down := time.UnixMilli(m.now - 1000)
			source.layout.Slots.Remove(0)
			target.layout.Slots.Add(0)
			for _, s := range []*shard{source, target} {
				s.promote(false)
				s.base()
				m.pass(1)
				s.cut()
			}

			l := m.load().Lineages[0]
			require.Empty(t, l.Losses(nil))
			_, covered := l.history(0).at(down.UnixMilli())
			require.Equal(t, !c.gap, covered)
			if covered {
				plan, err := l.Plan(t.Context(), Request{At: down})
				require.NoError(t, err)
				require.Equal(t, counts{0: 1}, m.replay(plan))
			}
		})
	}
}
