package server

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/config"
	"clusternode/internal/redislog"
	"clusternode/internal/testing/poll"
)

func TestHideUserDataFromLog(t *testing.T) {
	t.Parallel()
	cfg, log := config.New(), new(warningLog)
	path := t.TempDir() + "/s"
	_, err := cfg.Load([]string{"--port", "0", "--unixsocket", path, "--save", "", "--dir", t.TempDir(), "--hide-user-data-from-log", "yes"}, strings.NewReader(""))
	require.NoError(t, err)
	s, err := New(Options{Config: cfg, Log: redislog.New(redislog.Options{Out: log}), Goroutines: !haveLoops})
	require.NoError(t, err)
	s.Start()
	t.Cleanup(s.Close)
	p, c := newFakePrimary(t), (&testNode{t: t, s: s, path: path}).dial()
	require.Equal(t, "+OK", c.do("CLIENT", "SETNAME", "private-name"))
	require.Equal(t, "+OK", c.do("REPLICAOF", "127.0.0.1", p.port()))
	l := p.accept()
	l.handshake()
	l.full(0, dumpOf(t, "k", "v"))
	l.send(encode("GRAPH.QUERY", "private-key", "private-value"))
	poll.Until(t, func() bool { return log.count("This replica is sending an error to its master") == 1 }, "the failure is logged")
	require.Equal(t, "+OK", c.do("REPLICAOF", "NO", "ONE"))
	require.Equal(t, 1, log.count("MASTER MODE enabled (user request"))
	require.Zero(t, log.count("private"))

	require.Equal(t, "+OK", c.do("CONFIG", "SET", "hide-user-data-from-log", "no"))
	require.Equal(t, "+OK", c.do("REPLICAOF", "127.0.0.1", p.port()))
	require.Equal(t, 1, log.count("private-name"))
}
