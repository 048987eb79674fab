package main_test

import (
	"fmt"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestLocalProxy(t *testing.T) {
	t.Parallel()
	port, proxy := freePorts(t, 3), freePorts(t, 3)
	args := []string{"local", "--proxy", "--port", strconv.Itoa(port), "--proxy-port", strconv.Itoa(proxy), "--replicas", "0", "--dir", t.TempDir()}
	args = append(args, "--proxy-split-writes", "yes")
	p := launch(t, nil, args...)
	p.prints("Ctrl-C stops")
	require.Contains(t, p.output(), fmt.Sprintf("redis://127.0.0.1:%d/0   database 0 is sharded", proxy))
	require.Contains(t, p.output(), fmt.Sprintf("redis://127.0.0.1:%d/1   databases 1-15 are pinned", proxy))
	c := dial(t, proxy)
	require.Equal(t, "+OK", c.do("MSET", "a", "1", "b", "2", "c", "3"))
	require.Contains(t, c.do("RENAME", "a", "b"), "CROSSSLOT")
	for db := 1; db <= 15; db++ {
		require.Equal(t, "+OK", c.do("SELECT", strconv.Itoa(db)))
		require.Equal(t, "+OK", c.do("SET", "a", "1"))
		require.Equal(t, "+OK", c.do("RENAME", "a", "b"))
	}
	require.Contains(t, c.do("SELECT", "16"), "out of range")
	p.stop()

	p = launch(t, nil, args...)
	p.prints("Ctrl-C stops")
	c = dial(t, proxy+2)
	require.Equal(t, ":3", c.do("DBSIZE"))
	require.Equal(t, "+OK", c.do("SELECT", "15"))
	require.Equal(t, ":1", c.do("EXISTS", "a", "b"))
	_, err := dial(t, port).nc.Write([]byte("SHUTDOWN NOW\r\n"))
	require.NoError(t, err)
	p.prints(fmt.Sprintf("has stopped too; use redis://127.0.0.1:%d", proxy+1))
	p.stop()
}
