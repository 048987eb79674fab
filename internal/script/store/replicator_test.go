package store

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/script"
	"clusternode/internal/testing/testrun"
)

type testNode struct {
	*Replicator
	t            *testing.T
	cutOff, hung atomic.Bool
}

type testPeer struct{ from, to *testNode }

func (p testPeer) Call(ctx context.Context, request []byte) ([]byte, error) {
	if p.from.hung.Load() || p.to.hung.Load() {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	reply := p.to.Answer(testPeer{p.to, p.from}, request)
	if size := max(len(request), len(reply)); size >= 60<<10 {
		p.from.t.Errorf("a message of %d bytes does not fit in a frame", size)
	}
	return reply, nil
}

// withNodes runs a test with three connected replicators and a fake clock.
func withNodes(t *testing.T, test func(t *testing.T, a, b, c *testNode)) {
	synctest.Test(t, func(t *testing.T) {
		nodes := []*testNode{{t: t}, {t: t}, {t: t}}
		for _, n := range nodes {
			n.Replicator = NewReplicator(new(script.Cache), func() (peers []Peer) {
				for _, o := range nodes {
					if o != n && !o.cutOff.Load() && !n.cutOff.Load() {
						peers = append(peers, testPeer{n, o})
					}
				}
				return peers
			})
			go n.Run(t.Context().Done())
		}
		test(t, nodes[0], nodes[1], nodes[2])
	})
}

func (n *testNode) load(body string, keep bool) string {
	p, err := n.cache.Load([]byte(body), keep)
	require.NoError(n.t, err)
	n.Share(p, keep)
	n.Wait()
	return p.Name
}

func (n *testNode) has(sha string) bool { return n.cache.BySHA([]byte(sha)) != nil }

func TestScriptsAreCopiedBeforeTheReply(t *testing.T) {
	testrun.Tier2(t)
	withNodes(t, func(t *testing.T, a, b, c *testNode) {
		for _, body := range []string{"", "return '\xff'", "--" + strings.Repeat("x", 3*pieceSize-2)} {
			sha := a.load(body, false)
			require.True(t, b.has(sha) && c.has(sha))
		}
		require.False(t, b.has(a.load("--"+strings.Repeat("x", maxSharedBody), true)))
		b.Flush()
		b.Wait()
		require.Zero(t, a.cache.Stats().Bytes+c.cache.Stats().Bytes)
	})
}

func TestCopiesAreEvictedAndFetched(t *testing.T) {
	withNodes(t, func(t *testing.T, a, b, c *testNode) {
		c.cutOff.Store(true)
		kept, hot := a.load("return 'kept'", true), a.load("return 'hot'", false)
		for i := range 1100 {
			a.load(fmt.Sprint("return ", i), false)
			require.True(t, a.has(hot))
		}
		require.EqualValues(t, 501, b.cache.Stats().Scripts)
		require.True(t, b.has(kept))
		require.False(t, b.has(hot))
		b.Fetch([]string{hot})
		require.True(t, b.has(hot))

		a.cutOff.Store(true)
		c.cutOff.Store(false)
		time.Sleep(time.Second)
		require.ElementsMatch(t, b.cache.AllShared(), c.cache.AllShared())
	})
}

func TestMissedFlushRemovesOnlyEarlierScripts(t *testing.T) {
	withNodes(t, func(t *testing.T, a, b, c *testNode) {
		earlier := a.load("return 1", true)
		private, err := c.cache.Load([]byte("return 2"), true)
		require.NoError(t, err)
		c.cutOff.Store(true)
		a.Flush()
		time.Sleep(time.Second)
		later := c.load("return 3", true)
		c.cutOff.Store(false)
		a.Fetch([]string{earlier, private.Name})
		require.False(t, a.has(earlier))
		time.Sleep(time.Second)
		for _, n := range []*testNode{a, b, c} {
			require.Equal(t, []bool{false, true, n == c}, []bool{n.has(earlier), n.has(later), n.has(private.Name)})
		}
	})
}

func TestFlushDoesNotFollowNodeToAnotherCluster(t *testing.T) {
	withNodes(t, func(t *testing.T, a, _, c *testNode) {
		c.cutOff.Store(true)
		sha := a.load("return 1", true)
		time.Sleep(time.Second)
		c.Flush()
		c.SetAlone(true)
		c.Flush()
		c.SetAlone(false)
		c.cutOff.Store(false)
		time.Sleep(time.Second)
		require.True(t, a.has(sha) && c.has(sha))
	})
}

func TestHungPeerDelaysEachNodeOnce(t *testing.T) {
	withNodes(t, func(t *testing.T, a, b, c *testNode) {
		c.hung.Store(true)
		began := time.Now()
		for i := range 5 {
			require.True(t, b.has(a.load(fmt.Sprint("return ", i), true)))
			b.Fetch([]string{strings.Repeat("0", 40)})
		}
		require.Equal(t, 2*patience, time.Since(began))
		c.hung.Store(false)
		time.Sleep(2 * callTimeout)
		require.EqualValues(t, 5, c.cache.Stats().Scripts)
		require.True(t, c.has(a.load("return 'next'", true)))
	})
}

func TestReplicatorMessages(t *testing.T) {
	withNodes(t, func(t *testing.T, a, b, _ *testNode) {
		sha := a.load("return 1", true)
		for request, want := range map[string]string{
			`{"find":["SHA","x"]}`:       `{"flushed":0,"scripts":[{"sha":"SHA","stamp":946684800000000,"keep":true}]}`,
			`{"read":"SHA","offset":7}`:  `{"flushed":0,"piece":"MQ==","last":true}`,
			`{"read":"SHA","offset":9}`:  `{"flushed":0}`,
			`{"read":"SHA","offset":-1}`: "",
			`{`:                          "",
		} {
			reply := a.Answer(testPeer{a, b}, []byte(strings.ReplaceAll(request, "SHA", sha)))
			require.Equal(t, want, strings.ReplaceAll(string(reply), sha, "SHA"))
		}
	})
}

func TestOnlyAFetchWaitsForAStandby(t *testing.T) {
	withNodes(t, func(t *testing.T, _, b, c *testNode) {
		a := &testNode{t: t}
		a.Replicator = NewReplicator(new(script.Cache), func() []Peer { return []Peer{Standby{testPeer{a, b}}, Standby{testPeer{a, c}}} })
		go a.Run(t.Context().Done())
		c.hung.Store(true)
		began := time.Now()
		sha := a.load("return 1", true)
		require.Zero(t, time.Since(began))
		synctest.Wait()
		require.True(t, b.has(sha))

		onStandby := b.load("return 2", true)
		require.False(t, a.has(onStandby))
		began = time.Now()
		a.Fetch([]string{onStandby})
		require.True(t, a.has(onStandby))
		for range 3 {
			a.Fetch([]string{strings.Repeat("0", 40)})
		}
		require.LessOrEqual(t, time.Since(began), patience, "a silent standby delays only one search")
	})
}
