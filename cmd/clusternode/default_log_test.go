package main_test

import (
	"math/rand/v2"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// The saves follow each other, so that the kills hit all steps in which a save becomes the base of the log.
func TestDefaultNodeIsKilledWhileItSaves(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	dir, acknowledged := t.TempDir(), 0
	for range testrun.Count(15, 300) {
		p, port := serve(t, "--dir", dir)
		found, err := strconv.Atoi(strings.TrimPrefix(dial(t, port).do("INCRBY", "counter", "0"), ":"))
		require.NoError(t, err)
		require.Contains(t, []int{acknowledged, acknowledged + 1}, found)
		acknowledged = found

		conn, err := testserver.Dial("127.0.0.1:" + strconv.Itoa(port))
		require.NoError(t, err)
		time.AfterFunc(rand.N(100*time.Millisecond), func() { _ = p.cmd.Process.Signal(syscall.SIGKILL) })
		for err == nil {
			if _, err = conn.Do("INCR", "counter"); err == nil {
				acknowledged++
				_, err = conn.Do("BGSAVE")
			}
		}
		conn.Close()
		p.wait()
		require.NoDirExists(t, dir+"/retained")
	}
	require.Positive(t, acknowledged)
}
