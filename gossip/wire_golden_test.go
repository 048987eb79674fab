package gossip

import (
	"bytes"
	"crypto/ecdh"
	"crypto/sha256"
	"io"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"
	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/golden"
)

const goldenWire golden.File = "testdata/cnbus1.hex"

var (
	goldenClient = peerName{id: "0123456789abcdef0123456789abcdef01234567", boot: bootID{counter: 0x1a, nonce: 0x0102030405060708}}
	goldenServer = peerName{id: "fedcba9876543210fedcba9876543210fedcba98", boot: bootID{counter: 0x2b, nonce: 0xf1f2f3f4f5f6f7f8}}
)

// recordingConn keeps a copy of everything that is written to it.
type recordingConn struct {
	net.Conn
	sent []byte
}

func (c *recordingConn) Write(b []byte) (int, error) {
	c.sent = append(c.sent, b...)
	return c.Conn.Write(b)
}

// checkExchange runs both ends of a connection and compares what each one sends with its golden bytes.
func checkExchange(t *testing.T, name string, client, server func(net.Conn) error) {
	a, b := net.Pipe()
	defer a.Close()
	defer b.Close()
	require.NoError(t, a.SetDeadline(time.Now().Add(time.Minute)))
	fromClient, fromServer := &recordingConn{Conn: a}, &recordingConn{Conn: b}
	done := make(chan error, 1)
	go func() { done <- server(fromServer) }()
	require.NoError(t, client(fromClient))
	require.NoError(t, <-done)
	goldenWire.Check(t, name+"/client", fromClient.sent)
	goldenWire.Check(t, name+"/server", fromServer.sent)
}

func TestGoldenHandshake(t *testing.T) {
	check := func(name string, kind linkKind, expect string) {
		checkExchange(t, "handshake/"+name, func(c net.Conn) error {
			_, err := dialHandshake(c, identity{self: goldenClient}, kind, expect)
			return err
		}, func(c net.Conn) error {
			_, err := acceptHandshake(c, identity{self: goldenServer},
				func(*clientHello, credentials) helloStatus { return helloOK })
			return err
		})
	}
	check("control", controlLink, goldenServer.id)
	check("bulk", bulkLink, goldenServer.id)
	check("meet", controlLink, "")
	require.Equal(t, []helloStatus{0, 1, 2, 3, 4, 5, 6},
		[]helloStatus{helloOK, helloWrongNode, helloSecretDiff, helloSelf, helloTwin, helloOutdated, helloUnavailable})
}

// Fixed ephemeral keys make the key derivation, the confirmations and the encrypted frames reproducible.
func TestGoldenEncryptedLink(t *testing.T) {
	secret, err := stretchSecret("golden secret")
	require.NoError(t, err)
	fixed := func(fill byte) (*exchange, [32]byte) {
		private, err := ecdh.X25519().NewPrivateKey(bytes.Repeat([]byte{fill}, 32))
		require.NoError(t, err)
		return &exchange{secret: secret, private: private}, [32]byte(private.PublicKey().Bytes())
	}
	client, clientKey := fixed(0x11)
	server, serverKey := fixed(0x22)

	hello := &clientHello{flags: helloSecure, from: goldenClient, expect: goldenServer.id, key: clientKey, random: [16]byte{1, 15: 2}}
	rawHello, err := hello.encode()
	require.NoError(t, err)
	gotHello, err := decodeClientHello(goldenWire.Check(t, "secret/hello/client", rawHello))
	require.NoError(t, err)
	require.Equal(t, hello, gotHello)

	answer := &serverHello{from: goldenServer, key: serverKey, random: [16]byte{3, 15: 4}}
	rawAnswer, err := answer.encode()
	require.NoError(t, err)
	gotAnswer, err := decodeServerHello(goldenWire.Check(t, "secret/hello/server", rawAnswer))
	require.NoError(t, err)
	require.Equal(t, answer, gotAnswer)

	var dialed, accepted session
	checkExchange(t, "secret/confirm", func(c net.Conn) error {
		_, err := client.asDialler(c, &dialed, serverKey, rawHello, rawAnswer)
		return err
	}, func(c net.Conn) error {
		_, err := server.asAcceptor(c, &accepted, clientKey, rawHello, rawAnswer, func() helloStatus { return helloOK })
		return err
	})
	checkFrames(t, "secret/frames/client", dialed.write, accepted.read)
	checkFrames(t, "secret/frames/server", accepted.write, dialed.read)
}

func TestGoldenFrames(t *testing.T) { checkFrames(t, "frames", nil, nil) }

// checkFrames writes one frame of each type and reads the golden bytes back.
func checkFrames(t *testing.T, name string, write, read *sealer) {
	types := []byte{frameMachine, framePacket, frameStream, framePubSub}
	var raw []byte
	for _, typ := range types {
		raw = write.seal(raw, typ, []byte("body"))
	}
	r := newFrameReader(bytes.NewReader(goldenWire.Check(t, name, raw)), read)
	for _, want := range types {
		typ, body, err := r.next()
		require.NoError(t, err)
		require.Equal(t, want, typ)
		require.Equal(t, "body", string(body))
	}
}

func TestGoldenStream(t *testing.T) {
	l := newLink(nil, &session{kind: bulkLink}, false, 0, new(linkStats))
	check := func(name string, err error) {
		require.NoError(t, err)
		goldenWire.Check(t, "stream/"+name, l.pending)
		l.pending = nil
	}
	s, err := l.streams.dial()
	check("open", err)
	_, err = s.Write([]byte("data"))
	check("data", err)
	s.buf = make([]byte, streamWindow)
	_, err = io.ReadFull(s, make([]byte, streamWindow))
	check("credit", err)
	check("close", s.Close())
}

func TestGoldenPubSub(t *testing.T) {
	goldenWire.Check(t, "pubsub/hello", encodeWant(pubHello, InChannels, 0))
	goldenWire.Check(t, "pubsub/want", encodeWant(pubWant, InShard, 0x0102))
	goldenWire.Check(t, "pubsub/ack", encodeAck(0x0102))
	goldenWire.Check(t, "pubsub/tally", tally{1, 2, 0x0304}.encode())

	want := published{kind: InShard, channel: []byte("news"), message: []byte("hello")}
	got, done, err := new(assembler).add(goldenWire.Check(t, "pubsub/message", encodePublish(want.kind, want.channel, want.message)[0]))
	require.NoError(t, err)
	require.True(t, done)
	require.Equal(t, want, got)

	bodies := encodePublish(InChannels, want.channel, bytes.Repeat([]byte("01234567"), 8<<10))
	require.Len(t, bodies, 2)
	goldenWire.Check(t, "pubsub/begin/first-32-bytes", bodies[0][:32])
	goldenWire.Check(t, "pubsub/more", bodies[1])
	sum := sha256.Sum256(slices.Concat(bodies...))
	goldenWire.Check(t, "pubsub/long/sha256", sum[:])
}

// memberlist encodes its own packets. The bus chooses the member name and the protocol version.
func TestGoldenMemberlist(t *testing.T) {
	got, ok := parsePeerName(string(goldenWire.Check(t, "memberlist/name", []byte(goldenClient.String()))))
	require.True(t, ok)
	require.Equal(t, goldenClient, got)
	goldenWire.Check(t, "memberlist/protocol", []byte{memberlist.ProtocolVersionMax})
}
