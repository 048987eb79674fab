package datasync

import (
	"bufio"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFullBloomFilterIsNoRefusal(t *testing.T) {
	const full = "-ERR non scaling filter is full\r\n"
	for reply, want := range map[string]string{full: "", "*2\r\n:1\r\n" + full: "", "*2\r\n" + full + "-OOM\r\n": "OOM"} {
		refusal, err := skipReply(bufio.NewReader(strings.NewReader(reply)), 0)
		require.NoError(t, err)
		require.Equal(t, want, refusal)
	}
}
