package replica

import (
	"bytes"
	"io"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/rdb"
)

func TestBackOffOnUnsupportedData(t *testing.T) {
	f := newFollower(&newNode(t, "disabled").link, "127.0.0.1", 1)
	defer f.halt()
	_, err := rdb.NewFileReader(bytes.NewReader([]byte("REDIS0014\x1c\x01k\x01\x00\x00\x03\x01a"))).Next()
	unsupported := syncFailed("disk", err)
	require.ErrorContains(t, unsupported, `key "k" has the unsupported type 'array'`)
	for _, factor := range []int{2, 4, 8, 16, 32, 60, 60} {
		f.backOff(unsupported)
		require.Equal(t, factor, int(f.retryDelay()/f.link.RetryEvery))
	}
	for _, other := range []error{nil, syncFailed("disk", io.ErrUnexpectedEOF), syncFailed("disk", rdb.ErrChecksum)} {
		f.backOff(unsupported)
		f.backOff(other)
		require.Equal(t, f.link.RetryEvery, f.retryDelay())
	}
}
