package web

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/config"
	"clusternode/internal/overview"
	"clusternode/internal/testing/poll"
)

// testNode is a node without sockets. Its monitor reports the user as the health text.
type testNode struct {
	Server
	cfg       *config.Config
	protected bool
	passwords sync.Map // by user; without an entry for default, that user needs none
	started   atomic.Int32
	polling   atomic.Int32
}

func (n *testNode) Listen([]string, int) ([]net.Listener, error) { return nil, errors.New("busy") }
func (n *testNode) TLSConfig() *tls.Config                       { return nil }
func (n *testNode) Protected() bool                              { return n.protected }
func (n *testNode) Health() string                               { return "" }
func (n *testNode) ShouldWarnOfHandshake(string) bool            { return false }
func (n *testNode) Entry() (string, *tls.Config)                 { return "", nil }

func (n *testNode) PasswordRequired() bool {
	_, has := n.passwords.Load("default")
	return has
}

func (n *testNode) Authenticate(user, password string) bool {
	want, has := n.passwords.Load(user)
	return want == password || !has && user == "default"
}

func (n *testNode) monitor(ctx context.Context, source overview.Source, sink overview.Sink) error {
	n.started.Add(1)
	n.polling.Add(1)
	defer n.polling.Add(-1)
	sink.SetState(&overview.State{Health: overview.Health{Text: source.User}})
	for ctx.Err() == nil {
		if time.Sleep(time.Millisecond); sink.WantsSlots() {
			sink.SetSlots([]overview.SlotValues{{Metric: overview.SlotKeys, Values: []float64{7}}})
		}
	}
	return ctx.Err()
}

func openNode(t *testing.T) *testNode {
	n := &testNode{cfg: config.New()}
	require.NoError(t, n.Open(n.cfg, nil, n, http.NotFoundHandler()))
	require.NoError(t, n.OpenDashboard(n, n.monitor))
	t.Cleanup(n.Close)
	return n
}

// request sends "METHOD PATH [BODY]" from this machine, with headers as names and values.
func (n *testNode) request(line string, headers ...string) *httptest.ResponseRecorder {
	words := append(strings.SplitN(line, " ", 3), "")
	req := httptest.NewRequest(words[0], words[1], strings.NewReader(words[2]))
	req.Host, req.RemoteAddr = "localhost:8000", "127.0.0.1:1"
	for ; len(headers) > 0; headers = headers[2:] {
		switch name, value := headers[0], headers[1]; name {
		case "Host":
			req.Host = value
		case "From":
			req.RemoteAddr = value
		case "Basic":
			user, password, _ := strings.Cut(value, ":")
			req.SetBasicAuth(user, password)
		default:
			req.Header.Set(name, value)
		}
	}
	w := httptest.NewRecorder()
	n.dashboard.handler.ServeHTTP(w, req)
	return w
}

func (n *testNode) logIn(t *testing.T, user, password string) (header []string) {
	w := n.request("POST /api/v1/session "+string(encode(login{user, password})), "Content-Type", "application/json")
	require.Equal(t, 200, w.Code, w.Body)
	var reply sessionReply
	require.NoError(t, json.Unmarshal(w.Body.Bytes(), &reply))
	return []string{"Authorization", "Bearer " + reply.Token}
}

func TestPageAndHeaders(t *testing.T) {
	n := openNode(t)
	w := n.request("GET /")
	require.Equal(t, 200, w.Code)
	require.Equal(t, "text/html; charset=utf-8", w.Header().Get("Content-Type"))
	require.Contains(t, w.Header().Get("Content-Security-Policy"), "default-src 'none'")
	for line, status := range map[string]int{
		"GET /assets/": 404, "GET /assets/%2e%2e/doc.go": 404, "GET /metrics": 404, "POST /api/v1/state": 405, "GET /api/v1/slots?metric=x": 400,
	} {
		require.Equal(t, status, n.request(line).Code, line)
	}
	require.Zero(t, n.started.Load(), "nothing is polled without a viewer")
}

func TestHostNames(t *testing.T) {
	n := openNode(t)
	require.NoError(t, n.cfg.Set([]config.Pair{{Name: "dashboard-hosts", Value: "a.example b.example:8443"}}, true))
	for host, status := range map[string]int{
		"localhost": 200, "192.0.2.1:80": 200, "[::1]:80": 200, "[::1]": 200, "B.example.:80": 200,
		"": 421, ":80": 421, "c.example": 421, "a.example.c.example": 421, "127.0.0.1.c.example:80": 421, "localhost.c.example": 421,
	} {
		require.Equal(t, status, n.request("GET /api/v1/session", "Host", host).Code, host)
	}
}

func TestProtectedModeAndOtherSites(t *testing.T) {
	n := openNode(t)
	require.Equal(t, 200, n.request("GET /", "From", "192.0.2.1:1").Code)
	n.protected = true
	require.Equal(t, 403, n.request("GET /", "From", "192.0.2.1:1", "X-Forwarded-For", "127.0.0.1").Code)
	require.Equal(t, 200, n.request("GET /", "Sec-Fetch-Site", "cross-site").Code, "a link to the page")
	require.Equal(t, 403, n.request("GET /api/v1/state", "Sec-Fetch-Site", "same-site").Code)
	require.Equal(t, 415, n.request(`POST /api/v1/session {}`, "Content-Type", "text/plain").Code)
}

func TestLogin(t *testing.T) {
	n := openNode(t)
	require.JSONEq(t, `{"user": "default", "anonymous": true}`, n.request("GET /api/v1/session").Body.String())
	require.Equal(t, 200, n.request("GET /api/v1/state").Code)
	n.passwords.Store("default", "secret")
	n.passwords.Store("ann", "<pass>")
	for _, headers := range [][]string{nil, {"Basic", "ann:secret"}, {"Basic", "bob:"}, {"Authorization", "Bearer "}, {"Authorization", "Basic !"}} {
		for _, path := range []string{"session", "state", "slots?metric=keys"} {
			require.Equal(t, 401, n.request("GET /api/v1/"+path, headers...).Code, headers)
		}
	}
	for body, status := range map[string]int{`{"user": "ann"}`: 401, `null`: 401, `[`: 400, `{"user": 1}`: 400, `{"user": "` + strings.Repeat("a", 1<<20) + `"}`: 400} {
		require.Equal(t, status, n.request("POST /api/v1/session "+body, "Content-Type", "application/json").Code)
	}
	require.Contains(t, n.request("GET /api/v1/state", "Basic", ":secret").Body.String(), `"text":"default"`)

	first, second := n.logIn(t, "ann", "<pass>"), n.logIn(t, "ann", "<pass>")
	require.Contains(t, n.request("GET /api/v1/state", first...).Body.String(), `"text":"ann"`)
	require.Equal(t, 204, n.request("DELETE /api/v1/session", first...).Code)
	require.Equal(t, 401, n.request("GET /api/v1/state", first...).Code)
	require.Equal(t, 200, n.request("GET /api/v1/state", second...).Code)
	n.passwords.Store("ann", "another")
	require.Equal(t, 401, n.request("GET /api/v1/state", second...).Code)
	poll.Until(t, func() bool { return n.polling.Load() == 1 }, "refused logins are no longer polled for")
}

func TestSessionLimits(t *testing.T) {
	var s sessions
	now := time.Now()
	other, oldest := s.open(login{User: "bob"}, now), s.open(login{User: "ann"}, now)
	for range maxSessions {
		s.open(login{User: "ann"}, now.Add(time.Second))
	}
	_, found := s.find(oldest, now)
	require.False(t, found)
	_, found = s.find(other, now.Add(sessionIdle))
	require.True(t, found)
	_, found = s.find(other, now.Add(3*sessionIdle))
	require.False(t, found)
}

func TestViewersShareAFeed(t *testing.T) {
	n := openNode(t)
	var viewers sync.WaitGroup
	for range 20 {
		viewers.Go(func() { n.request("GET /api/v1/state") })
	}
	viewers.Wait()
	require.EqualValues(t, 1, n.started.Load())
	tag := n.request("GET /api/v1/state").Header().Get("ETag")
	require.Equal(t, 304, n.request("GET /api/v1/state", "If-None-Match", tag).Code)
	poll.Contains(t, `"values":[7]`, func() string { return n.request("GET /api/v1/slots?metric=keys").Body.String() })
}

func TestFeedsAreLimited(t *testing.T) {
	n := openNode(t)
	for i := range maxFeeds {
		f, err := n.feeds.view(login{"default", fmt.Sprint(i)})
		require.NoError(t, err)
		f.viewed = time.Now().Add(time.Hour)
	}
	require.Equal(t, 503, n.request("GET /api/v1/state", "Basic", ":more").Code)
	n.feeds.byLogin[login{"default", "3"}].viewed = time.Time{}
	require.Equal(t, 200, n.request("GET /api/v1/state", "Basic", ":more").Code)
	require.Len(t, n.feeds.byLogin, maxFeeds)
	require.Equal(t, 200, n.request("GET /api/v1/state").Code, "an anonymous viewer is always served")
}

func TestDashboardNeedsACluster(t *testing.T) {
	n := openNode(t)
	require.ErrorContains(t, n.cfg.Set([]config.Pair{{Name: "dashboard-port", Value: "8000"}}, true), "requires cluster-enabled")
	require.Zero(t, n.cfg.Int("dashboard-port"))
}
