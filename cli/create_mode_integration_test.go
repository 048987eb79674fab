//go:build integration && !race

package cli

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
)

const evictsAllKeys = " --maxmemory 1gb --maxmemory-policy allkeys-lfu"

func TestCreatePrintsAndStoresTheMode(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ directives, option, says, stored string }{
		"default":  {"", "", "is synchronous, which is the default", "sync"},
		"cache":    {evictsAllKeys, "", "is asynchronous, because all nodes are caches", "async"},
		"volatile": {" --maxmemory 1gb --maxmemory-policy volatile-lru", "", "is synchronous, which is", "sync"},
		"async":    {"", " --durability async", "is asynchronous, because cluster-durability is set", "async"},
		"sync":     {evictsAllKeys, " --durability sync", "is synchronous, because cluster-durability is set", "sync"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := &patient{votingNodes: &votingNodes{t: t}}
			p.add(3, fixedVoters+patientBus+c.directives)
			out := p.must("create --replicas 2 $0 $1 $2" + c.option)
			require.Contains(t, out, c.says)
			require.NotContains(t, out, "CONFIG REWRITE")
			for i := range p.nodes {
				require.Contains(t, p.do(i, "INFO unsaved"), "unsaved_settings:\r\n")
				if c.stored == "sync" {
					require.Contains(t, p.do(i, "INFO replication"), "in_sync_member:1")
				}
			}
			for _, n := range p.nodes {
				n.Crash()
			}
			for i, n := range p.nodes {
				require.NoError(t, n.Restart())
				require.Contains(t, p.do(i, "INFO cluster"), "cluster_stored_durability:"+c.stored+"\r\n")
			}
			for i, n := range p.nodes {
				p.await(i, "CLUSTER INFO", "cluster_state:ok")
				require.Equal(t, "auto", mustDo(t, n, "CONFIG", "GET", "cluster-durability").Elems[1].Str)
				require.Contains(t, p.do(i, "INFO health"), "cluster_durability:"+c.stored+"\r\n")
			}
		})
	}
}

// The Helm chart runs configure --reset before each upgrade.
func TestConfigureKeepsTheMode(t *testing.T) {
	t.Parallel()
	p := &patient{votingNodes: &votingNodes{t: t}}
	p.add(3, fixedVoters+patientBus+" --cluster-secret a-secret-for-this-test")
	p.must("create --replicas 2 $0 $1 $2")
	p.do(0, "CLUSTER CONFIG SET cluster-durability async")
	for i := range p.nodes {
		p.await(i, "INFO cluster", "cluster_stored_durability:async")
	}
	require.Contains(t, p.must("configure $0 --reset"), "need no change")
	p.must("configure $0 --unset cluster-durability")
	poll.Equal(t, "auto", func() string {
		return mustDo(t, p.nodes[0], "CONFIG", "GET", "cluster-durability").Elems[1].Str
	})
	require.Contains(t, p.do(0, "INFO cluster"), "cluster_stored_durability:async")
}

func TestFixMergesASlotInTheDefaultMode(t *testing.T) {
	t.Parallel()
	p := &patient{votingNodes: &votingNodes{t: t}}
	p.form(2, 1, patientBus)
	p.do(1, "SET a own")
	p.do(0, "CLUSTER SETSLOT 15495 IMPORTING "+p.id(1)+"; ASKING; SET {a}2 stray; CLUSTER SETSLOT 15495 STABLE")
	p.do(1, "CLUSTER DELSLOTS 15495")
	p.await(1, "CLUSTER INFO", "cluster_state:fail")
	p.must("fix $0")
	require.Equal(t, "own", p.route("GET", "a"))
	require.Equal(t, "stray", p.route("GET", "{a}2"))
	p.requireKeys()
}

func TestSynchronousReplicaWarnsOfDirectivesThatItOverrides(t *testing.T) {
	t.Parallel()
	p := &patient{votingNodes: &votingNodes{t: t}}
	p.form(1, 1, patientBus+" --replica-read-only no")
	poll.Contains(t, "'replica-read-only no' has no effect", p.nodes[1].Log)
	p.do(1, "CONFIG SET replica-ignore-maxmemory no")
	poll.Contains(t, "'replica-ignore-maxmemory no' has no effect", p.nodes[1].Log)
	require.NotContains(t, p.nodes[0].Log(), "no' has no effect")
}
