package server

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestReplicasThatLackAType(t *testing.T) {
	t.Parallel()
	redis8 := []string{"capa", "rdb-channel-repl"}
	for name, c := range map[string]struct {
		told    []string
		foreign string
		has     bool
	}{
		"this release":            {[]string{"capa", "redis-rdb", "capa", "type=MBbloom--"}, "none", true},
		"an older release":        {[]string{"capa", "redis-rdb"}, "MBbloom--", false},
		"Redis 8":                 {redis8, "auto", true},
		"Redis 8 without Bloom":   {redis8, "vectorset array", false},
		"Redis 7":                 {[]string{"capa", "psync2"}, "auto", false},
		"Redis 7 with the module": {[]string{"capa", "psync2"}, "ReJSON-RL MBbloom--", true},
	} {
		t.Run(name, func(t *testing.T) {
			n := startNode(t, !haveLoops, "--repl-diskless-sync-delay", "0", "--repl-foreign-types", c.foreign)
			n.attach(c.told...)
			if reply := n.dial().doLine("BF.ADD bf x"); c.has {
				require.NotContains(t, reply, "ERR")
			} else {
				require.Contains(t, reply, "does not support the data type MBbloom--")
			}
		})
	}
}

func TestRedisReplicaLacksATypeWithOurOwnFormat(t *testing.T) {
	t.Parallel()
	n := startNode(t, !haveLoops, "--repl-diskless-sync-delay", "0")
	n.attach("capa", "rdb-channel-repl")
	require.Contains(t, n.dial().doLine("FT.SUGADD words hello 1"), "does not support the data type trietype0")
}

func TestOldReplicaCannotResumeAcrossANewType(t *testing.T) {
	t.Parallel()
	n := startNode(t, !haveLoops, "--repl-diskless-sync-delay", "0")
	c := n.dial()
	start := n.attach("capa", "redis-rdb", "capa", "type=MBbloom--")
	resume := func() string {
		return n.asks(start.id, start.offset+1, "capa", "eof", "capa", "psync2", "capa", "redis-rdb").line()
	}
	c.doLine("BF.ADD bf x")
	require.Contains(t, resume(), "has keys of the data type MBbloom--")
	c.doLine("DEL bf")
	require.NotContains(t, resume(), "CONTINUE")
}
