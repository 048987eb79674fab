package keyspace

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/slots"
)

func TestShrinkingAfterAFailedFirstSplit(t *testing.T) {
	const keys = 1000
	ks := newTest(t, Options{})
	for i := range keys {
		ks.putBytes(t, 0, fmt.Sprint("{a}", i), nil)
	}
	p := ks.Part(0, slots.Of([]byte("a")))
	require.NoError(t, p.deepen(0)) // a split that has no memory for its buckets ends here
	for i := range keys {
		key := fmt.Append(nil, "{a}", i)
		require.True(t, p.Remove(hashKey(key), key))
	}
	require.Zero(t, ks.Memory().TableBytes)
}
