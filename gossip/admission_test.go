package gossip

import (
	"bytes"
	"crypto/ecdh"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/cluster"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/vfs"
)

func hashesOf(passwords ...string) (hashes []PasswordHash) {
	for _, p := range passwords {
		hashes = append(hashes, sha256.Sum256([]byte(p)))
	}
	return hashes
}

func needing(passwords ...string) func() Admission {
	return func() Admission { return Admission{Guard: GuardPassword, Passwords: hashesOf(passwords...)} }
}

func guardedBy(passwords ...string) func(*Config) {
	return func(c *Config) { c.Admission = needing(passwords...) }
}

func newNodeKey(t testing.TB) *ecdh.PrivateKey {
	key, err := ecdh.X25519().GenerateKey(rand.Reader)
	require.NoError(t, err)
	return key
}

func publicKey(key *ecdh.PrivateKey) nodeKey { return nodeKey(key.PublicKey().Bytes()) }

// shakeHands returns what the acceptor and the dialer have learned of each other.
func shakeHands(t *testing.T, dialer, acceptor identity) (ofDialer, ofAcceptor credentials) {
	a, b := net.Pipe()
	defer a.Close()
	defer b.Close()
	accepted := make(chan error, 1)
	go func() {
		_, err := acceptHandshake(b, acceptor, func(_ *clientHello, proved credentials) helloStatus {
			ofDialer = proved
			return helloOK
		})
		accepted <- err
	}()
	s, err := dialHandshake(a, dialer, controlLink, "")
	require.NoError(t, err)
	require.NoError(t, <-accepted)
	require.Nil(t, s.secret)
	require.Equal(t, dialer.key != nil && acceptor.key != nil, s.write != nil, "node keys encrypt the link")
	return ofDialer, s.proved
}

func TestHandshakeProvesKeysAndPasswords(t *testing.T) {
	dialer := identity{self: testName(1), key: newNodeKey(t)}
	acceptor := identity{self: testName(2), key: newNodeKey(t)}
	for _, c := range []struct {
		dialer, acceptor []string
		shared           bool
	}{
		{nil, nil, false},
		{[]string{"a"}, nil, false},
		{nil, []string{"a"}, false},
		{[]string{"a"}, []string{"b"}, false},
		{[]string{"a"}, []string{"a"}, true},
		{[]string{"x", "a"}, []string{"a", "y", "z"}, true},
		{[]string{"1", "2", "3", "4", "5", "6", "7", "8", "a"}, []string{"a"}, false},
	} {
		dialer.passwords, acceptor.passwords = hashesOf(c.dialer...), hashesOf(c.acceptor...)
		ofDialer, ofAcceptor := shakeHands(t, dialer, acceptor)
		require.Equal(t, credentials{password: c.shared, key: publicKey(dialer.key)}, ofDialer, c)
		require.Equal(t, credentials{password: c.shared, key: publicKey(acceptor.key)}, ofAcceptor, c)
	}

	// A side without a node key shakes hands as release 0.6.0 does.
	for _, pair := range [][2]identity{{{self: testName(3)}, acceptor}, {dialer, {self: testName(3)}}} {
		ofDialer, ofAcceptor := shakeHands(t, pair[0], pair[1])
		require.Zero(t, ofDialer)
		require.Zero(t, ofAcceptor)
	}
}

// A peer that shows another node's key cannot confirm, also if the acceptor accepts several secrets, or none.
func TestNodeKeyNeedsItsOwner(t *testing.T) {
	a, b := net.Pipe()
	defer a.Close()
	acceptor := identity{self: testName(2), key: newNodeKey(t), others: [][]byte{nil}}
	hello := &clientHello{flags: helloAnyID, from: testName(1)}
	e, err := newExchange(identity{key: newNodeKey(t)}, &hello.key, &hello.random)
	require.NoError(t, err)
	accepted := make(chan error, 1)
	go func() {
		defer b.Close()
		_, err := acceptHandshake(b, acceptor, func(*clientHello, credentials) helloStatus { return helloOK })
		accepted <- err
	}()
	out, err := hello.encode()
	require.NoError(t, err)
	_, err = a.Write(out)
	require.NoError(t, err)
	in := make([]byte, serverHelloSize)
	_, err = a.Read(in)
	require.NoError(t, err)
	answer, err := decodeServerHello(in)
	require.NoError(t, err)
	theirs, err := readOffer(a)
	require.NoError(t, err)
	stolen := newOffer(identity{key: newNodeKey(t)}, nil).wire
	_, err = a.Write(stolen)
	require.NoError(t, err)
	_, err = e.asDialler(a, new(session), answer.key, append(out, in...), append(theirs.wire, stolen...))
	require.Error(t, err)
	require.ErrorIs(t, <-accepted, errForged)
}

func TestOfferWithTheIdentityIsRefused(t *testing.T) {
	offer := newOffer(identity{key: newNodeKey(t), passwords: hashesOf("a")}, nil).wire
	_, err := readOffer(bytes.NewReader(offer))
	require.NoError(t, err)
	clear(offer[len(offer)-elementSize:])
	_, err = readOffer(bytes.NewReader(offer))
	require.ErrorIs(t, err, errBadHello)
}

// FuzzCredentials: no recorded or invented bytes prove a node key or a password.
func FuzzCredentials(f *testing.F) {
	id := identity{self: testName(3), key: newNodeKey(f), passwords: hashesOf("a", "b")}
	client, err := (&clientHello{flags: helloAnyID, from: testName(1), key: [32]byte{9}}).encode()
	require.NoError(f, err)
	server, err := (&serverHello{from: testName(2), key: [32]byte{9}}).encode()
	require.NoError(f, err)
	for _, hello := range [][]byte{client, server} {
		f.Add(append(append(hello, newOffer(id, nil).wire...), make([]byte, 256)...))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		_, _ = acceptHandshake(&scripted{in: bytes.NewReader(b)}, id, func(_ *clientHello, proved credentials) helloStatus {
			require.Zero(t, proved)
			return helloOK
		})
		proved, _ := provedBy(dialHandshake(&scripted{in: bytes.NewReader(b)}, id, controlLink, ""))
		require.Zero(t, proved)
	})
}

func FuzzKeysFile(f *testing.F) {
	f.Add(string(formatKeys(newNodeKey(f).Bytes(), map[string]nodeKey{testName(1).id: {1}})))
	f.Fuzz(func(t *testing.T, text string) {
		keys, err := parseKeys(text)
		require.Equal(t, err == nil, keys[privateKeyName] != nodeKey{})
	})
}

// between is a connection of which only the addresses matter.
type between struct {
	net.Conn
	local, remote string
}

func (c between) LocalAddr() net.Addr  { return &net.TCPAddr{IP: net.ParseIP(c.local)} }
func (c between) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.ParseIP(c.remote)} }

func TestGuards(t *testing.T) {
	remote, own := between{local: "192.0.2.1", remote: "192.0.2.2"}, between{local: "192.0.2.1", remote: "192.0.2.1"}
	loopback := between{local: "127.0.0.1", remote: "127.0.0.2"}
	for guard, want := range map[Guard][3]bool{
		GuardNone: {true, true, true}, GuardLocal: {false, true, true}, GuardPassword: {false, false, false},
	} {
		m := &mesh{admission: func() Admission { return Admission{Guard: guard} }}
		for i, conn := range []net.Conn{remote, own, loopback} {
			require.Equal(t, want[i], m.admitsAnyID(conn, credentials{key: nodeKey{1}}), "guard %d, case %d", guard, i)
			require.True(t, m.admitsAnyID(conn, credentials{password: true}))
			require.True(t, m.admitsAnyID(conn, credentials{secret: true}))
		}
	}
}

// call dials a node under a name, and returns its verdict.
func (n *testNode) call(as identity) helloStatus {
	conn, err := net.Dial("tcp", (&net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: n.BusPort()}).String())
	require.NoError(n.t, err)
	defer conn.Close()
	if _, err = dialHandshake(conn, as, controlLink, n.id()); err == nil {
		return helloOK
	}
	var r *refusal
	require.ErrorAs(n.t, err, &r)
	return r.status
}

func TestNonMemberNeitherJoinsNorPoses(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	nodes := startCluster(t, 3, guardedBy("secret"))
	a, b := nodes[0], nodes[1]
	outsider := startNode(t, "outsider", guardedBy("guess"))
	outsider.meet(a)
	for _, n := range []*testNode{a, outsider} {
		poll.Until(t, func() bool { return n.log.contains("cluster-secret") }, "the refusal")
	}
	require.Len(t, a.View().MemberIDs(), 3)

	// The hello of a member tells anybody its name.
	name := b.d.mesh.identity().self
	poses := func() {
		require.Equal(t, helloNotAdmitted, a.call(identity{self: name, key: newNodeKey(t)}))
		name.boot.counter++
		require.Equal(t, helloNotAdmitted, a.call(identity{self: name, key: newNodeKey(t)}))
		require.Equal(t, helloNotAdmitted, a.call(identity{self: name}))
		name.boot.counter--
		require.Equal(t, helloNotAdmitted, a.call(identity{self: name}))
	}
	poll.Until(t, func() bool { return a.d.mesh.control(name.id) != nil }, "the link")
	poses()
	b.Close()
	poses()
	a.Close()
	a.start()
	poses()

	// Not even the member's address helps a process that has another key.
	impostor := startMeshAt(t, name, "", a.d.mesh.memberAddr(name.id))
	impostor.mesh.mu.Lock()
	impostor.id.key = newNodeKey(t)
	impostor.mesh.mu.Unlock()
	_, _, err := a.d.mesh.connect(impostor.addr, controlLink, name.id)
	require.ErrorIs(t, err, errNotAdmitted)
}

func TestMembersNeedNoPassword(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	var changed atomic.Bool
	nodes := startCluster(t, 3, func(c *Config) {
		own := c.Dir
		c.Admission = func() Admission {
			if changed.Load() {
				return needing(own)()
			}
			return Admission{}
		}
	})
	for _, n := range nodes {
		poll.Until(t, func() bool { return len(n.d.mesh.keys.memberKeys()) == 2 }, "all links")
	}
	changed.Store(true)
	for _, n := range nodes { // each gets another port
		n.Close()
		n.start()
		allOK(t, nodes)
		for _, other := range nodes {
			poll.Until(t, func() bool { return other == n || sameLink(n.d.mesh, other.d.mesh) }, "the link")
		}
		require.False(t, n.log.contains("refused"))
	}
	info, err := os.Stat(filepath.Join(nodes[0].cfg.Dir, "nodes.conf.keys"))
	require.NoError(t, err)
	require.Zero(t, info.Mode().Perm()&0o077)
}

func TestNodesWithoutACommonPasswordMeetEachOther(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	nodes := []*testNode{startNode(t, "a", guardedBy("a")), startNode(t, "b", guardedBy()),
		startNode(t, "c", guardedBy("c"))}
	nodes[0].own(0, 16383)
	for _, n := range nodes[1:] {
		n.meet(nodes[0])
		nodes[0].meet(n)
	}
	allOK(t, nodes)
	poll.Until(t, func() bool { return sameLink(nodes[1].d.mesh, nodes[2].d.mesh) }, "the members that have not met")

	// A member that has lost its key is met again.
	lost := nodes[1]
	lost.cfg.Cluster.BusPort = lost.BusPort()
	lost.Close()
	require.NoError(t, os.WriteFile(filepath.Join(lost.cfg.Dir, "nodes.conf.keys"), []byte("damaged"), 0o600))
	lost.start()
	require.True(t, lost.log.contains("gets a new key"))
	poll.Until(t, func() bool { return nodes[0].log.contains("CLUSTER MEET to each") }, "the refusal")
	nodes[0].meet(lost)
	lost.meet(nodes[0])
	poll.Until(t, func() bool { return sameLink(nodes[0].d.mesh, lost.d.mesh) }, "the link")
}

// A member that is rolled back has no key. Its address vouches for it.
func TestMemberWithoutAKeyIsRecognizedAtItsAddress(t *testing.T) {
	a := startNode(t, "a", guardedBy("secret"))
	old := startMesh(t, testName(1), "")
	a.d.mesh.keys.learn(old.name.id, credentials{key: nodeKey{1}})
	a.d.mesh.mu.Lock()
	a.d.mesh.peers[old.name.id] = &peer{id: old.name.id, addr: old.addr, member: true}
	a.d.mesh.mu.Unlock()
	require.Equal(t, helloOK, a.call(identity{self: old.name}))
}

func TestInvitationExpires(t *testing.T) {
	ring := newKeyring()
	require.False(t, ring.knows("a", nodeKey{}))
	ring.invite("a", nodeKey{1})
	require.True(t, ring.knows("a", nodeKey{1}))
	require.False(t, ring.knows("a", nodeKey{2}))
	ring.invited["a"] = invitation{nodeKey{1}, time.Now()}
	require.False(t, ring.knows("a", nodeKey{1}))
}

func TestKeysAreLearnedWhenTheSecretIsDropped(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	nodes := startCluster(t, 2, guardedBy("password"), func(c *Config) { c.Secret, c.SecretOptional = "secret", true })
	for _, n := range nodes {
		require.Empty(t, n.d.mesh.keys.memberKeys())
		require.NoError(t, n.SetSecrets(Secrets{Alternate: "secret"}))
		poll.Until(t, func() bool { return len(n.d.mesh.keys.memberKeys()) == 1 }, "the key")
	}
}

// After an upgrade, a member may be at a new address when it shows its first key.
func TestFirstKeyOfAMemberIsAccepted(t *testing.T) {
	ring := newKeyring()
	ring.learn("a", credentials{})
	require.True(t, ring.knows("a", nodeKey{1}))
	ring.learn("a", credentials{key: nodeKey{1}})
	require.False(t, ring.knows("a", nodeKey{2}))
	require.False(t, ring.knows("a", nodeKey{}))
}

// A node that has never been linked to a dead member must not take it for one of release 0.6.0.
func TestOnlyAnUpgradeMakesMembersKeyless(t *testing.T) {
	self, dead := testName(1).id, testName(2).id
	const node = " 127.0.0.1:1@2 %smaster - 0 0 0 connected\n"
	text := fmt.Sprintf(self+node+dead+node, "myself,", "") + "vars currentEpoch 0 node-boot 1"
	admits := func(vars string, keys map[string]nodeKey) bool {
		saved, err := cluster.ParseConf([]byte(text + vars))
		require.NoError(t, err)
		s, ring := &store{files: vfs.OS, path: filepath.Join(t.TempDir(), "nodes.conf")}, newKeyring()
		if keys != nil {
			require.NoError(t, os.WriteFile(s.keysPath(), formatKeys(newNodeKey(t).Bytes(), keys), 0o600))
		}
		s.loadKeys(saved, ring, logger{discard{}})
		return ring.knows(dead, nodeKey{1})
	}
	require.True(t, admits("", nil))
	require.True(t, admits("", map[string]nodeKey{dead: {}}))
	require.False(t, admits("", map[string]nodeKey{}))
	require.False(t, admits(" node-new 1", nil))
}
