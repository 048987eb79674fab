package datasync

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/datatype/json/dialect"
	"clusternode/slots"
)

func TestDocumentsOfRedisAreCopiedAgainUpToALimit(t *testing.T) {
	r := new(recorder)
	a := &applier{Shard: NewShard(r, slots.Full(), new(Source), new(Target), false), key: []byte("k")}
	a.notePackedFloats()
	require.Empty(t, a.inexact.names, "only Redis packs floats")

	a.dialect = dialect.Redis
	for i := 0; len(r.differences) == 0; i++ {
		a.key = []byte("user:profile:" + strconv.Itoa(i))
		a.notePackedFloats()
	}
	require.InDelta(t, 15_000, len(a.inexact.names), 2000)
	require.Equal(t, []Difference{inexactFloats}, r.differences)
	require.False(t, a.inexact.scan)
}
