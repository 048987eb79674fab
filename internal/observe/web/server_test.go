package web

import (
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/config"
	"clusternode/internal/redislog"
)

// loopbackHost listens on a free loopback port, whatever the configuration says.
type loopbackHost struct {
	addr, health string
	protected    bool
}

func (h *loopbackHost) Listen([]string, int) ([]net.Listener, error) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	h.addr = ln.Addr().String()
	return []net.Listener{ln}, nil
}

func (h *loopbackHost) TLSConfig() *tls.Config            { return nil }
func (h *loopbackHost) Protected() bool                   { return h.protected }
func (h *loopbackHost) Health() string                    { return h.health }
func (h *loopbackHost) ShouldWarnOfHandshake(string) bool { return false }

func open(t *testing.T, h Host) *Server {
	s := new(Server)
	page := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "redis_up 1") })
	require.NoError(t, s.Open(config.New(), redislog.New(redislog.Options{}), h, page))
	t.Cleanup(s.Close)
	return s
}

func TestFollowsMetricsPort(t *testing.T) {
	h := new(loopbackHost)
	s := open(t, h)
	s.Serve()
	require.Empty(t, h.addr)
	for _, port := range []string{"9121", "9122"} {
		old := s.metrics.listeners
		require.NoError(t, s.cfg.Set([]config.Pair{{Name: "metrics-port", Value: port}}, true))
		for _, ln := range old {
			require.ErrorIs(t, ln.Close(), net.ErrClosed)
		}
		reply, err := http.Get("http://" + h.addr + "/metrics")
		require.NoError(t, err)
		body, err := io.ReadAll(reply.Body)
		reply.Body.Close()
		require.NoError(t, err)
		require.Equal(t, "redis_up 1", string(body))
	}
}

func TestHealthAndRefusals(t *testing.T) {
	h := new(loopbackHost)
	s := open(t, h)
	from := func(addr string) string {
		req, w := httptest.NewRequest("GET", "/healthz", nil), httptest.NewRecorder()
		req.RemoteAddr = addr
		s.ServeHTTP(w, req)
		return fmt.Sprint(w.Code, " ", w.Body)
	}
	require.Equal(t, "200 ok\n", from("192.0.2.1:1"))
	h.protected, h.health = true, "cluster_state:fail"
	require.Contains(t, from("192.0.2.1:1"), "403 protected mode")
	require.Equal(t, "503 cluster_state:fail\n", from("127.0.0.1:1"))
	s.Close()
	require.Equal(t, "503 the node is shutting down\n", from("127.0.0.1:1"))
}
