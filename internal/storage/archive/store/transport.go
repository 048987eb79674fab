package store

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

var errStalled = errors.New("the request made no progress")

// transport ends a request that makes no progress. It sets no limit on the total time, so a slow one finishes.
type transport struct {
	http     *http.Transport
	answered atomic.Bool // the store has sent a response, so its endpoint is not mistyped

	mu       sync.Mutex
	caBundle string // the file of authorities, until it has been loaded
}

func newTransport() *transport {
	return &transport{caBundle: os.Getenv("AWS_CA_BUNDLE"), http: &http.Transport{
		Proxy: http.ProxyFromEnvironment,
		// A dial outlives its request, so it needs limits of its own.
		DialContext:         (&net.Dialer{Timeout: 2 * stallLimit, Control: limitUnsent}).DialContext,
		TLSHandshakeTimeout: 2 * stallLimit,
		TLSClientConfig:     &tls.Config{},
		MaxIdleConnsPerHost: 32,
		IdleConnTimeout:     time.Minute,
		DisableCompression:  true,
	}}
}

// limitUnsent keeps the kernel from accepting megabytes at once, after which a slow upload would look stalled. A
// kernel without the option works too.
func limitUnsent(_, _ string, conn syscall.RawConn) error {
	return conn.Control(func(fd uintptr) { unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, 128<<10) })
}

func (t *transport) loadAuthorities() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.caBundle == "" {
		return nil
	}
	text, err := os.ReadFile(t.caBundle)
	if err != nil {
		return fmt.Errorf("AWS_CA_BUNDLE: %w", err)
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(text) {
		return fmt.Errorf("AWS_CA_BUNDLE: %s has no PEM certificate", t.caBundle)
	}
	t.http.TLSClientConfig.RootCAs = pool
	t.caBundle = ""
	return nil
}

type stallLimitKey struct{}

// withStallLimit marks the requests to the store. Each fails with errStalled after that long without progress.
func withStallLimit(ctx context.Context, limit time.Duration) context.Context {
	return context.WithValue(ctx, stallLimitKey{}, limit)
}

func (t *transport) RoundTrip(request *http.Request) (*http.Response, error) {
	if err := t.loadAuthorities(); err != nil {
		return nil, classifiedError{err, permanent}
	}
	patience, watched := request.Context().Value(stallLimitKey{}).(time.Duration)
	if !watched {
		return t.http.RoundTrip(request)
	}
	if request.Method == http.MethodPost && request.URL.Query().Has("uploadId") {
		patience = 5 * time.Minute // S3 may need minutes to complete a multipart upload
	}
	ctx, abort := context.WithCancelCause(request.Context()) // net/http returns the cause as its error
	w := &watch{patience: patience, abort: abort, timer: time.AfterFunc(patience, func() { abort(errStalled) })}
	request = request.WithContext(ctx)
	if request.Body != nil {
		request.Body = requestBody{request.Body, w}
	}
	response, err := t.http.RoundTrip(request)
	if err != nil {
		w.end()
		abort(nil)
		return nil, err
	}
	w.timer.Stop()
	t.answered.Store(true)
	response.Body = responseBody{response.Body, w}
	if response.StatusCode == http.StatusOK && request.URL.Query().Has("list-type") {
		if err := requireListing(response); err != nil {
			response.Body.Close()
			return nil, err
		}
	}
	return response, nil
}

// watch times the progress of one request and its response.
type watch struct {
	patience time.Duration
	timer    *time.Timer
	abort    context.CancelCauseFunc

	mu    sync.Mutex
	ended bool
}

// end also cuts off the request's body, which net/http may otherwise read after the caller has reused its memory.
func (w *watch) end() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.ended = true
	w.timer.Stop()
}

type requestBody struct {
	io.ReadCloser
	*watch
}

func (b requestBody) Read(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.ended {
		return 0, io.EOF
	}
	b.timer.Reset(b.patience)
	return b.ReadCloser.Read(p)
}

// responseBody runs the timer only during a Read, so the caller may pause.
type responseBody struct {
	io.ReadCloser
	*watch
}

func (b responseBody) Read(p []byte) (int, error) {
	b.timer.Reset(b.patience)
	defer b.timer.Stop()
	return b.ReadCloser.Read(p)
}

func (b responseBody) Close() error {
	defer b.abort(nil)
	b.end()
	return b.ReadCloser.Close()
}
