package web

import (
	"crypto/tls"
	"log"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"

	"golang.org/x/net/netutil"

	"clusternode/internal/command/errtext"
	"clusternode/internal/netx"
)

const (
	maxHeaderBytes = 8 << 10
	requestTimeout = 10 * time.Second // to send a request, or to read the answer
)

// port is the listeners that the directives NAME-port and NAME-bind describe.
type port struct {
	// constant
	name     string
	s        *Server
	handler  http.Handler
	maxConns int // per listener
	idle     time.Duration
	headers  int // the limit in bytes; 0: maxHeaderBytes

	accepting sync.WaitGroup // one goroutine per listener

	mu sync.Mutex
	// guarded by mu
	listeners []net.Listener
	secure    bool
	server    *http.Server // of the listeners; nil: they are not served
	serving   bool         // between serve and close
}

// move closes the sockets and opens those that the configuration asks for now; if that fails, Config calls again with
// the old values. It does not wait for requests that are under way: they may wait for the caller.
func (p *port) move(secure bool) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closeLocked()
	p.secure = secure
	number, addresses := int(p.s.cfg.Int(p.name+"-port")), p.s.cfg.Strings(p.name+"-bind")
	if number == 0 {
		return nil
	}
	if len(addresses) == 0 {
		addresses = p.s.cfg.Strings("bind")
	}
	lns, err := p.s.host.Listen(addresses, number)
	if err != nil {
		return errtext.Phrase("Unable to listen on %s-port %d. Check server logs.", p.name, number)
	}
	p.listeners = lns
	if p.serving {
		p.serveLocked()
	}
	return nil
}

func (p *port) serve() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.serving = true
	if p.server == nil {
		p.serveLocked()
	}
}

func (p *port) serveLocked() {
	srv := &http.Server{
		Handler: p.handler, MaxHeaderBytes: max(p.headers, maxHeaderBytes), ReadTimeout: requestTimeout,
		WriteTimeout: requestTimeout, IdleTimeout: p.idle, ErrorLog: log.New(portLog{p}, "", 0),
	}
	p.server = srv
	for _, ln := range p.listeners {
		if p.secure {
			ln = netx.DropAbandonedListener{Listener: ln}
		}
		limited := netutil.LimitListener(ln, p.maxConns)
		if p.secure {
			limited = tls.NewListener(limited, &tls.Config{
				GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return p.s.host.TLSConfig(), nil },
			})
		}
		p.accepting.Go(func() { _ = srv.Serve(limited) }) // until it is closed
	}
}

func (p *port) closeLocked() {
	if p.server != nil {
		_ = p.server.Close() // they are gone, whatever it says
		p.server = nil
	}
	for _, ln := range p.listeners {
		ln.Close()
	}
	p.listeners = nil
}

func (p *port) close() {
	p.mu.Lock()
	p.closeLocked()
	p.serving = false
	p.mu.Unlock()
	p.accepting.Wait()
}

// portLog brings what package http has to say into the node's log.
type portLog struct{ p *port }

func (l portLog) Write(b []byte) (int, error) {
	s, directive := l.p.s, l.p.name+"-port"
	line, log := strings.TrimSpace(string(b)), s.log.Verbose
	// A connection that ends without a handshake is a TCP health check.
	if strings.Contains(line, "TLS handshake error") && !strings.HasSuffix(line, "EOF") && s.host.ShouldWarnOfHandshake(directive) {
		log = s.log.Warning
	}
	log("%s: %s", directive, line)
	return len(b), nil
}
