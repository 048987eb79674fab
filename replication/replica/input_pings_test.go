package replica

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAPausedReplicaRecognizesPingsAndMarks(t *testing.T) {
	const pings = "*1\r\n$4\r\nPING\r\n*2\r\n$4\r\nPING\r\n$12\r\narchive/1 {}\r\n" +
		"*3\r\n$8\r\nREPLCONF\r\n$6\r\nGETACK\r\n$1\r\n*\r\n"
	for n := range len(pings) + 1 {
		require.True(t, onlyPings([]byte(pings[:n])), n)
	}
	require.False(t, onlyPings([]byte(pings+"*2\r\n$4\r\nINCR\r\n$1\r\nk\r\n")))
}
