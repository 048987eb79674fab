package netx

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"crypto/tls"
	"io"
	"net"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// testAcceptor starts handshakes on a loopback port.
type testAcceptor struct {
	addr    string
	results chan handshakeResult
}

type handshakeResult struct {
	conn *TLSConn
	err  error
}

func startAcceptor(t testing.TB, cfg *tls.Config, count int, timeout, grace time.Duration) testAcceptor {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	h := NewHandshakes(HandshakeLimits{Count: func() int { return count }, Timeout: timeout, Grace: grace})
	t.Cleanup(func() { ln.Close(); h.Close() })
	a := testAcceptor{ln.Addr().String(), make(chan handshakeResult, 100)}
	go func() {
		for nc, err := ln.Accept(); err == nil; nc, err = ln.Accept() {
			h.Start(nc, cfg, func(c *TLSConn, err error) { a.results <- handshakeResult{c, err} })
		}
	}()
	return a
}

func connect(t testing.TB, server, client *tls.Config) (accepted, dialed *TLSConn, err error) {
	a := startAcceptor(t, server, 1, time.Hour, time.Hour)
	nc, err := Dialer{TLS: client}.Dial(t.Context(), a.addr)
	result := <-a.results
	if err = cmp.Or(err, result.err); err != nil {
		return nil, nil, err
	}
	dialed = nc.(*TLSConn)
	acceptedTCP, dialedTCP := result.conn.NetConn(), dialed.NetConn()
	t.Cleanup(func() { acceptedTCP.Close(); dialedTCP.Close() })
	return result.conn, dialed, nil
}

func connectedPair(t testing.TB) (accepted, dialed *TLSConn) {
	settings, _ := testSettings(t)
	loaded := mustLoad(t, settings)
	accepted, dialed, err := connect(t, loaded.Server, loaded.Client)
	require.NoError(t, err)
	return accepted, dialed
}

func randomBytes(n int) []byte {
	b := make([]byte, n)
	rand.Read(b)
	return b
}

// FuzzShortWrites checks what the reply barrier relies on: the peer can decrypt every byte that
// Send has reported, however the ciphertext is split.
func FuzzShortWrites(f *testing.F) {
	f.Add([]byte{0, 1, 2, 255, 3, 0, 130, 128, 129, 255, 255, 7})
	f.Add([]byte{2, 2, 1, 1})
	data := randomBytes(3*MaxSealed + 17)
	receiver, sender := connectedPair(f)
	receiver.Release()
	f.Fuzz(func(t *testing.T, steps []byte) {
		var got []byte
		plain := make([]byte, 2*MaxSealed+MaxRecord)
		write := func(b []byte) (int, error) {
			if len(steps) > 0 {
				b, steps = b[:min(len(b), int(steps[0])*int(steps[0]))], steps[1:]
			}
			n, err := receiver.Decrypt(plain, b)
			require.NoError(t, err)
			got = append(got, plain[:n]...)
			return len(b), nil
		}
		for sent := 0; sent < len(data); {
			end := len(data)
			if len(steps)%3 == 1 { // a retry may offer less than before
				end = min(end, sent+1000)
			}
			n, err := sender.Send(write, data[sent:end])
			require.NoError(t, err)
			sent += n
			require.GreaterOrEqual(t, len(got), sent)
			require.LessOrEqual(t, sender.sealed, MaxSealed)
		}
		require.True(t, bytes.Equal(data, got))
	})
}

func TestWriteContinuesAfterTimeout(t *testing.T) {
	reader, writer := connectedPair(t)
	data := randomBytes(1 << 20)
	require.NoError(t, writer.SetWriteDeadline(time.Now()))
	n, err := writer.Write(data)
	require.ErrorIs(t, err, os.ErrDeadlineExceeded)
	require.NoError(t, writer.SetWriteDeadline(time.Time{}))
	go func() {
		_, _ = writer.Write(data[n:])
		writer.Close()
	}()
	got, err := io.ReadAll(reader)
	require.NoError(t, err)
	require.True(t, bytes.Equal(data, got))
}

func TestStalledHandshakes(t *testing.T) {
	testrun.Tier2(t)
	settings, _ := testSettings(t)
	loaded := mustLoad(t, settings)
	stall := func(a testAcceptor) {
		nc, err := net.Dial("tcp", a.addr)
		require.NoError(t, err)
		t.Cleanup(func() { nc.Close() })
	}
	a := startAcceptor(t, loaded.Server, 2, time.Millisecond, time.Hour)
	stall(a)
	require.ErrorContains(t, (<-a.results).err, "timed out")

	a = startAcceptor(t, loaded.Server, 2, time.Hour, time.Millisecond)
	for range 5 {
		stall(a)
	}
	nc, err := Dialer{TLS: loaded.Client}.Dial(t.Context(), a.addr)
	require.NoError(t, err)
	defer nc.Close()
	evicted := 0
	for range 5 { // one stalled handshake keeps its place
		if result := <-a.results; result.err != nil {
			require.ErrorIs(t, result.err, errEvicted)
			evicted++
		} else {
			result.conn.Close()
		}
	}
	require.Equal(t, 4, evicted)
}

// BenchmarkRecord is the cost of TLS for one small request on an event loop.
func BenchmarkRecord(b *testing.B) {
	receiver, sender := connectedPair(b)
	receiver.Release()
	request, plain := randomBytes(100), make([]byte, 2*MaxRecord)
	b.ReportAllocs()
	for b.Loop() {
		_, _ = sender.Send(func(record []byte) (int, error) {
			_, err := receiver.Decrypt(plain, record)
			return len(record), err
		}, request)
	}
}
