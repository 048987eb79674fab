package netx

import (
	"crypto/tls"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

const testHandshakeTimeout = 10 * time.Second

// startPiped begins n handshakes on one processor, and returns their results.
func startPiped(t *testing.T, cfg *tls.Config, n int, client func(net.Conn)) <-chan error {
	h := NewHandshakes(HandshakeLimits{Count: func() int { return n }, Timeout: testHandshakeTimeout, Grace: time.Second})
	t.Cleanup(h.Close)
	results := make(chan error, n)
	for range n {
		accepted, dialed := net.Pipe()
		t.Cleanup(func() { dialed.Close() })
		h.Start(accepted, cfg, func(_ *TLSConn, err error) { results <- err })
		go client(dialed)
	}
	return results
}

func TestBurstOfHandshakesOutlastsTheTimeout(t *testing.T) {
	settings, _ := testSettings(t)
	loaded := mustLoad(t, settings)
	server, client, now := loaded.Server.Clone(), loaded.Client.Clone(), time.Now()
	server.Time = func() time.Time { return now } // the certificates are not valid at the simulated time
	client.InsecureSkipVerify, client.VerifyConnection = true, nil
	server.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) {
		time.Sleep(testHandshakeTimeout / 4) // a slow CPU
		return nil, nil
	}
	synctest.Test(t, func(t *testing.T) {
		results := startPiped(t, server, 8, func(nc net.Conn) { _, _ = io.Copy(io.Discard, tls.Client(nc, client)) })
		for range cap(results) {
			require.NoError(t, <-results)
		}
	})
}

func TestSlowPeerCannotExtendAHandshake(t *testing.T) {
	settings, _ := testSettings(t)
	loaded := mustLoad(t, settings)
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		results := startPiped(t, loaded.Server, 1, func(nc net.Conn) {
			for _, b := range []byte{22, 3, 1} { // the start of a record
				time.Sleep(testHandshakeTimeout / 4)
				_, _ = nc.Write([]byte{b})
			}
		})
		require.ErrorContains(t, <-results, "timed out")
		require.InDelta(t, testHandshakeTimeout, time.Since(began), float64(time.Millisecond))
	})
}
