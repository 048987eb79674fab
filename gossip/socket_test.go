package gossip

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"io"
	"net"
	"testing"

	"github.com/stretchr/testify/require"
)

func tcpPair(t *testing.T) (near, far net.Conn) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer ln.Close()
	near, err = net.Dial("tcp", ln.Addr().String())
	require.NoError(t, err)
	far, err = ln.Accept()
	require.NoError(t, err)
	t.Cleanup(func() { closeBoth(near, far) })
	return near, far
}

func closeBoth(a, b net.Conn) { _, _ = a.Close(), b.Close() }

// A push to a full socket must not block, and the writer must complete the frame that it has begun.
func TestPushedFramesKeepTheirOrderOnAFullSocket(t *testing.T) {
	block, err := aes.NewCipher(make([]byte, 32))
	require.NoError(t, err)
	aead, err := cipher.NewGCM(block)
	require.NoError(t, err)
	for _, secret := range []bool{false, true} {
		var write, read *sealer
		if secret {
			write, read = &sealer{aead: aead}, &sealer{aead: aead}
		}
		near, far := tcpPair(t)
		l := newLink(near, &session{kind: controlLink, write: write}, true, 0, new(linkStats))
		body := func(i int) []byte { return bytes.Repeat([]byte{byte(i), byte(i >> 8)}, 1000) }
		frames := 0
		push := func() {
			require.NoError(t, l.queue(frameMachine, body(frames), false))
			l.push()
			frames++
		}
		for len(l.unsent) == 0 {
			push()
		}
		push()
		done := make(chan struct{})
		go func() { defer close(done); l.flush() }()
		for range 100 {
			push()
		}
		in := newFrameReader(asSocket(far), read)
		for i := range frames {
			_, got, err := in.next()
			require.NoError(t, err)
			require.Equal(t, body(i), got)
		}
		l.close(errReplaced)
		<-done
		_, _, err = in.next()
		require.ErrorIs(t, err, io.EOF)
	}
}
