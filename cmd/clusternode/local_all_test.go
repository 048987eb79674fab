package main_test

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

func TestLocalAll(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	port, proxyPort := freePorts(t, 4), freePorts(t, 4)
	args := []string{"local", "--all", "--port", strconv.Itoa(port), "--proxy-port", strconv.Itoa(proxyPort), "--primaries", "2", "--dir", t.TempDir()}
	p := launch(t, nil, args...)
	p.prints("2 primaries and 2 replicas")
	p.prints("Ctrl-C stops")
	app := dial(t, proxyPort)
	require.Equal(t, "+OK", app.do("FT.CREATE", "i", "SCHEMA", "t", "TEXT"))
	require.Equal(t, "+OK", app.do("SET", "a", "1"))
	require.Equal(t, "+OK", app.do("SET", "b", "2"))
	require.Contains(t, app.do("MSET", "a", "3", "b", "3"), "CROSSSLOT")
	require.Equal(t, "+OK", dial(t, port).do("ACL", "SETUSER", "app", "on", ">secret"))
	require.Equal(t, "+OK", dial(t, port+1).do("AUTH", "app", "secret"))
	p.stop()

	p = launch(t, nil, args...)
	p.prints("Ctrl-C stops")
	require.Equal(t, ":2", dial(t, proxyPort+1).do("EXISTS", "a", "b"))
	require.Contains(t, dial(t, proxyPort+1).do("DEL", "a", "b"), "CROSSSLOT",
		"a restart does not make the cluster an old one")
	p.stop()
}
