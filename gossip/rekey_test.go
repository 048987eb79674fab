package gossip

import (
	"bytes"
	"crypto/ecdh"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

// rotationSteps is the documented procedure. Either secret may be "".
func rotationSteps(from, to string) []Secrets {
	return []Secrets{
		{Current: from, Alternate: to, Optional: to == ""},
		{Current: to, Alternate: from, Optional: from == ""},
		{Current: to},
	}
}

func awaitRekeyed(t *testing.T, nodes []*testNode) {
	t.Helper()
	for _, n := range nodes {
		poll.Until(t, func() bool { return n.LinkStats().OtherSecret == 0 }, "all links to use the new secret")
	}
}

func patient(c *Config) { c.Cluster.NodeTimeout = time.Minute }

func TestRotationLosesNoMessage(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	nodes, boxes := pubCluster(t, 3)
	for _, n := range nodes {
		n.Listen(InChannels)
	}
	// A link whose peer acknowledges the subscription late is replaced, so wait until messages arrive.
	for i, n := range nodes {
		for j, b := range boxes {
			poll.Until(t, func() bool {
				n.Publish(false, []byte("probe"), fmt.Append(nil, i))
				n.Flush()
				return i == j || slices.ContainsFunc(b.all(), func(m string) bool { return strings.HasSuffix(m, fmt.Sprint("probe ", i)) })
			}, "a probe")
		}
	}
	numbered := func(b *pubInbox) []string {
		return slices.DeleteFunc(slices.Clone(b.all()), func(m string) bool { return strings.Contains(m, "probe") })
	}
	var (
		publishers sync.WaitGroup
		stop       atomic.Bool
		sent       [3]int
	)
	finish := func() { stop.Store(true); publishers.Wait() }
	defer finish()
	pause := time.Millisecond
	if testing.Short() { // Under the race detector, the full rate starves the heartbeats of parallel tests.
		pause *= 20
	}
	for i, n := range nodes {
		publishers.Go(func() {
			for ; !stop.Load(); time.Sleep(pause) {
				for range 10 {
					n.Publish(false, fmt.Append(nil, i), fmt.Append(nil, sent[i]))
					sent[i]++
				}
				n.Flush()
			}
		})
	}
	from := ""
	for _, to := range []string{"hunter1", "hunter2", ""} {
		for step, secrets := range rotationSteps(from, to) {
			for _, n := range nodes {
				require.NoError(t, n.SetSecrets(secrets))
				want := map[bool]string{true: "none", false: "secret"}[secrets.Optional || secrets.Current == ""]
				require.Equal(t, want, n.Authentication())
			}
			if step == 1 {
				awaitRekeyed(t, nodes)
			}
		}
		from = to
	}
	finish()
	for i, b := range boxes {
		poll.Until(t, func() bool { return len(numbered(b)) == sent[0]+sent[1]+sent[2]-sent[i] }, "all messages")
		next := map[string]int{}
		for _, m := range numbered(b) {
			f := strings.Fields(m)
			require.Equal(t, fmt.Sprint(next[f[1]]), f[2])
			next[f[1]]++
		}
		require.Zero(t, nodes[i].Stats().DroppedHostile)
		require.False(t, nodes[i].log.contains("hunter"))
	}
}

func TestRestartDuringRotation(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, from := range []string{"", "old"} {
		nodes, _ := pubCluster(t, 3, fixedBusPort(t), func(c *Config) { c.Secret = from })
		for step, secrets := range rotationSteps(from, "new") {
			for i, n := range nodes {
				if i != 1 {
					require.NoError(t, n.SetSecrets(secrets))
					continue
				}
				n.cfg.Secret, n.cfg.AlternateSecret, n.cfg.SecretOptional = secrets.Current, secrets.Alternate, secrets.Optional
				n.Close()
				n.start()
				for _, o := range []*testNode{nodes[0], nodes[2]} {
					poll.Until(t, func() bool { return sameLink(n.d.mesh, o.d.mesh) }, "links to the restarted node")
				}
			}
			if step == 1 {
				awaitRekeyed(t, nodes)
			}
		}
		allOK(t, nodes)
	}
}

// linkedPair returns two meshes and the link that a has dialed to b.
func linkedPair(t *testing.T, secret string) (a, b *testMesh, l *link) {
	a, b = startMesh(t, testName(1), secret), startMesh(t, testName(2), secret)
	a.setMembers(map[string]string{b.name.id: b.addr})
	poll.Until(t, func() bool { return sameLink(a.mesh, b.mesh) }, "a link")
	return a, b, a.control(b.name.id)
}

func TestRemovedSecretStopsWorking(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, from := range []string{"", "old"} {
		a, b, _ := linkedPair(t, from)
		l := b.control(a.name.id)
		steps := rotationSteps(from, "new")
		require.NoError(t, b.setSecrets(steps[1]))
		require.NoError(t, l.reason())
		require.EqualValues(t, 1, b.linksOnOtherSecret())
		require.NoError(t, b.setSecrets(steps[2]))
		require.ErrorIs(t, l.reason(), errSecretRemoved)
		poll.Until(t, func() bool { return b.stats.droppedForeign.Load() > 0 }, "the next dial to be refused")
		poll.Until(t, func() bool { return b.control(a.name.id) == nil }, "no link")
	}
}

// Knowing the new secret is not enough for a link: the peer must also have stopped using the old one.
func TestHalfRekeyedLinkCloses(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	a, b, l := linkedPair(t, "old")
	steps := rotationSteps("old", "new")
	require.NoError(t, b.setSecrets(steps[0]))
	require.NoError(t, a.setSecrets(steps[1]))
	poll.Until(t, func() bool {
		l.keys.mu.Lock()
		defer l.keys.mu.Unlock()
		return !bytes.Equal(l.keys.read, l.keys.write)
	}, "one direction to change")
	require.NoError(t, a.setSecrets(steps[2]))
	require.ErrorIs(t, l.reason(), errSecretRemoved)
}

func TestMistypedSecretKeepsLink(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	a, b, l := linkedPair(t, "old")
	require.NoError(t, a.setSecrets(Secrets{Current: "typo", Alternate: "old"}))
	require.NoError(t, a.setSecrets(Secrets{Current: "new", Alternate: "old"}))
	warned := &b.complained[slices.Index(grounds[:], errSecretUnknown)]
	poll.Until(t, func() bool { return warned.Load() != 0 }, "a warning")
	require.NoError(t, l.send(frameMachine, []byte("before"), false))
	require.NoError(t, b.setSecrets(Secrets{Current: "new", Alternate: "old"}))
	poll.Until(t, func() bool { return a.linksOnOtherSecret()+b.linksOnOtherSecret() == 0 }, "the new secret")
	require.NoError(t, l.send(frameMachine, []byte("after"), false))
	poll.Until(t, func() bool { return len(b.got()) == 2 }, "both frames")
	require.NoError(t, l.reason())
}

func TestGoldenRekey(t *testing.T) {
	secret, err := stretchSecret("golden secret")
	require.NoError(t, err)
	round := func(fill byte) *rekeyRound {
		private, err := ecdh.X25519().NewPrivateKey(bytes.Repeat([]byte{fill}, 32))
		require.NoError(t, err)
		return &rekeyRound{exchange: exchange{secret: secret, private: private}, number: 7, own: [32]byte(private.PublicKey().Bytes())}
	}
	out, in := round(0x11), round(0x22)
	out.peer, in.peer = in.own, out.own
	out.derived, err = out.derive(&link{self: goldenClient, peer: goldenServer}, true)
	require.NoError(t, err)
	in.derived, err = in.derive(&link{self: goldenServer, peer: goldenClient}, false)
	require.NoError(t, err)
	goldenWire.Check(t, "rekey/offer", (*sealer)(nil).seal(nil, frameRekey, out.frame(rekeyOffer, out.own[:])))
	goldenWire.Check(t, "rekey/answer", in.frame(rekeyAnswer, in.own[:]))
	goldenWire.Check(t, "rekey/proof", out.frame(rekeyProof, out.derived.clientConfirm))
	goldenWire.Check(t, "rekey/accept", in.frame(rekeyAccept, in.derived.serverConfirm(helloOK)))
	goldenWire.Check(t, "rekey/switch", out.frame(rekeySwitch, nil))
	first := goldenWire.Check(t, "rekey/first-frame", out.sealer().seal(nil, frameMachine, []byte("body")))
	_, body, err := newFrameReader(bytes.NewReader(first), in.sealer()).next()
	require.NoError(t, err)
	require.Equal(t, "body", string(body))
	goldenWire.Check(t, "hello/needs-tls", []byte{byte(helloNeedsTLS)})
}

// No frames from a peer that lacks the new secret change a link's secrets.
func FuzzRekey(f *testing.F) {
	frames := func(steps ...byte) (b []byte) {
		for _, step := range steps {
			b = append(b, (&rekeyRound{number: 1}).frame(step, []byte{9})...)
		}
		return b
	}
	f.Add(frames(rekeyOffer, rekeyProof, rekeySwitch))
	f.Add(frames(rekeyOffer, rekeySwitch))
	f.Add(frames(rekeyAnswer, rekeyAccept))
	f.Add(frames(rekeyAccept))
	m := &mesh{id: identity{secret: make([]byte, 32), others: [][]byte{nil}}, log: logger{discard{}}}
	f.Fuzz(func(t *testing.T, b []byte) {
		conn, _ := net.Pipe()
		l := newLink(conn, &session{self: testName(1), peer: testName(2)}, true, 0, new(linkStats))
		l.frames = newFrameReader(conn, nil)
		m.reviewKeys(l)
		for body := range slices.Chunk(b, rekeySize) {
			if m.rekeyFrame(l, body) != nil {
				break
			}
		}
		require.Nil(t, l.keys.read)
		require.Nil(t, l.keys.write)
	})
}
