package sentinel

import (
	"io"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/redislog"
)

func TestStartOnFullDisk(t *testing.T) {
	id := [][]string{{"myid", strings.Repeat("a", 40)}}
	start := func(directives [][]string, saveErr error) error {
		s, err := New(Options{
			Directives: directives, Log: redislog.New(redislog.Options{Out: io.Discard}),
			Save: func() error { return saveErr }, Publish: func(string, string) {},
		})
		require.NoError(t, err)
		defer s.Close()
		return s.Start()
	}
	require.NoError(t, start(id, syscall.ENOSPC))
	require.ErrorIs(t, start(nil, syscall.ENOSPC), syscall.ENOSPC, "it would get another ID at every start")
	require.ErrorIs(t, start(id, syscall.EACCES), syscall.EACCES)
}
