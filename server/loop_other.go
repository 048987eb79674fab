//go:build !linux

package server

import (
	"errors"

	"clusternode/internal/access/proxy"
	"clusternode/internal/netx"
	"clusternode/internal/redislog"
	"clusternode/internal/tenant"
)

// haveLoops: event loops exist on Linux only; elsewhere every connection has a
// goroutine.
const haveLoops = false

// readChunk is the size of one read, in bytes.
const readChunk = 64 << 10

// ackSources is for event loops.
type ackSources struct{}

// loop stands in for the type that Linux has. There is never one.
type loop struct {
	exited     chan struct{}
	mail       bool
	accounting clientAccounting

	published published
	sessions  *proxy.Group
}

func newLoop(*Server, int) (*loop, error) { return nil, errors.New("no event loops on this system") }

func useRings([]*loop, string, *redislog.Logger) error { return nil }

func (s *Server) serveOnLoop(*netx.TLSConn, *listener) {}

func (l *loop) listenOn(*listener) error { return nil }
func (l *loop) run()                     {}
func (l *loop) stop()                    {}
func (l *loop) post(message)             {}
func (l *loop) leave(message) bool       { return false }
func (l *loop) wake()                    {}
func (l *loop) noteHeld(*conn)           {}
func (l *loop) handOff(*conn, [][]byte)  {}
func (l *loop) each(func(*conn))         {}

func (l *loop) pushed(*conn, []byte) bool  { return false }
func (l *loop) sendNow(*conn, []byte)      {}
func (l *loop) lastStep() int64            { return 0 }
func (l *loop) sendsLater(*conn, int) bool { return false }

func (l *loop) serveProxy(*proxy.Proxy)            {}
func (l *loop) adoptPipe(*pipeEnd)                 {}
func (l *loop) taskOf(*conn, func(*worker)) func() { return nil }

func (l *loop) slice(int, int, func(*conn)) int { return -1 }

func (l *loop) worker() *worker  { return nil }
func (l *loop) busySince() int64 { return 0 }

func (l *loop) tenantTurns() *tenant.Turns[*conn] { return nil }
