package s3server

import (
	"fmt"
	"io"
	"log"
	"maps"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strconv"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

// Flaky returns the same server behind an endpoint that fails one request in ten. A [Front] can be put before it.
func (s *Server) Flaky(t testing.TB, seed uint64) *Server {
	target, err := url.Parse(s.Endpoint)
	require.NoError(t, err)
	transport := &http.Transport{DisableCompression: true, MaxIdleConnsPerHost: 32}
	t.Cleanup(transport.CloseIdleConnections)
	proxy := httputil.NewSingleHostReverseProxy(target)
	proxy.Transport = transport
	proxy.ErrorLog = log.New(io.Discard, "", 0)
	relay := httptest.NewServer(FailOneInTen(seed, proxy))
	t.Cleanup(relay.Close)
	flaky := *s
	flaky.Endpoint = relay.URL
	return &flaky
}

// FailOneInTen applies a random one of [Faults] to one request in ten. The seed determines their sequence.
func FailOneInTen(seed uint64, next http.Handler) http.Handler {
	var mu sync.Mutex
	random := rand.New(rand.NewPCG(seed, 0))
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		n := random.IntN(10 * len(Faults))
		mu.Unlock()
		if n < len(Faults) {
			Faults[n].Serve(w, r, next)
		} else {
			next.ServeHTTP(w, r)
		}
	})
}

// Fault is one way in which a request to the server next can fail.
type Fault struct {
	Name  string
	Serve func(w http.ResponseWriter, r *http.Request, next http.Handler)
}

// Faults are the temporary failures that a client must survive.
var Faults = []Fault{
	{"503", func(w http.ResponseWriter, r *http.Request, _ http.Handler) {
		refuse(w, r, http.StatusServiceUnavailable, "SlowDown")
	}},
	{"500", func(w http.ResponseWriter, r *http.Request, _ http.Handler) {
		refuse(w, r, http.StatusInternalServerError, "InternalError")
	}},
	{"reset", func(w http.ResponseWriter, _ *http.Request, _ http.Handler) { reset(w) }},
	{"truncated", truncate},
	{"applied", func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		next.ServeHTTP(httptest.NewRecorder(), r)
		refuse(w, r, http.StatusInternalServerError, "InternalError")
	}},
}

func refuse(w http.ResponseWriter, r *http.Request, status int, code string) {
	io.Copy(io.Discard, r.Body)
	w.WriteHeader(status)
	fmt.Fprintf(w, "<Error><Code>%s</Code><Message>injected fault</Message></Error>", code)
}

func reset(w http.ResponseWriter) {
	conn, _, err := http.NewResponseController(w).Hijack()
	if err != nil {
		panic(http.ErrAbortHandler)
	}
	if tcp, ok := conn.(*net.TCPConn); ok {
		tcp.SetLinger(0)
	}
	conn.Close()
}

// truncate applies the request and sends half of the reply's body. A reply without a body is lost.
func truncate(w http.ResponseWriter, r *http.Request, next http.Handler) {
	reply := httptest.NewRecorder()
	next.ServeHTTP(reply, r)
	body := reply.Body.Bytes()
	if len(body) == 0 {
		reset(w)
		return
	}
	maps.Copy(w.Header(), reply.Header())
	w.Header().Set("Content-Length", strconv.Itoa(len(body)))
	w.WriteHeader(reply.Code)
	w.Write(body[:len(body)/2])
}
