package store

import (
	"context"
	"encoding/json"
	"time"

	"clusternode/internal/script"
	"clusternode/slots"
)

const (
	// pageSize scripts, or pieceSize bytes of one, fit in a frame of the cluster bus.
	pageSize  = 256
	pieceSize = 32 << 10
	// maxSharedBody is the size of the largest script that is copied.
	maxSharedBody = 16 << 20
)

// address names the tenant whose scripts a message is about. It is empty for those of other clients.
type address struct {
	Tenant   slots.Tenant `json:"tenant,omitempty"`
	TenantID string       `json:"tenant_id,omitempty"`
}

// message is a request or a reply between replicators. An empty reply means that the request has failed.
type message struct {
	address
	Flushed int64 `json:"flushed"` // the latest flush that the sender knows

	// In a request, Scripts is an offer: the receiver reads those that it lacks before it replies.
	// In a reply, it is the result of Find.
	Scripts []script.Shared `json:"scripts,omitempty"`
	Find    []string        `json:"find,omitempty"`

	// Read asks for the Piece of a script's body at Offset.
	Read   string `json:"read,omitempty"`
	Offset int    `json:"offset,omitempty"`
	Piece  []byte `json:"piece,omitempty"`
	Last   bool   `json:"last,omitempty"`
}

func (r *Replicator) encode(m message) []byte {
	m.Flushed = r.flushed.Load()
	if r.owner != nil {
		d := r.owner.Definition()
		m.address = address{d.Number, d.ID}
	}
	b, _ := json.Marshal(m) // its types cannot fail
	return b
}

// receive decodes a message and applies its flush.
func (r *Replicator) receive(b []byte) (m message, err error) {
	if err := json.Unmarshal(b, &m); err != nil {
		return m, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.flushLocked(m.Flushed)
	return m, nil
}

func (r *Replicator) call(p Peer, request message, timeout time.Duration) (message, error) {
	ctx, cancel := context.WithTimeout(r.ctx, timeout)
	defer cancel()
	reply, err := p.Call(ctx, r.encode(request))
	if err != nil {
		return message{}, err
	}
	return r.receive(reply)
}

// Answer handles a peer's request. It may call that peer.
func (r *Replicator) Answer(from Peer, request []byte) []byte {
	m, err := r.receive(request)
	if err != nil || len(m.Find) > pageSize || m.Offset < 0 || r.download(from, m.Scripts, callTimeout) != nil {
		return nil
	}
	var reply message
	for _, sha := range m.Find {
		if p := r.cache.BySHA([]byte(sha)); p.IsShared() {
			reply.Scripts = append(reply.Scripts, p.Shared())
		}
	}
	if body, ok := r.cache.SharedBody(m.Read); ok && m.Offset <= len(body) && len(body) <= maxSharedBody {
		end := min(m.Offset+pieceSize, len(body))
		reply.Piece, reply.Last = []byte(body[m.Offset:end]), end == len(body)
	}
	return r.encode(reply)
}

// offer sends at least one message, because that carries the latest flush.
func (r *Replicator) offer(p Peer, scripts []script.Shared) error {
	for {
		n := min(len(scripts), pageSize)
		_, err := r.call(p, message{Scripts: scripts[:n]}, callTimeout)
		if scripts = scripts[n:]; err != nil || len(scripts) == 0 {
			return err
		}
	}
}

// download caches those of a peer's scripts that this node lacks.
func (r *Replicator) download(from Peer, scripts []script.Shared, timeout time.Duration) error {
	for _, s := range scripts {
		if !r.needs(s) {
			continue
		}
		for body := []byte(nil); len(body) < maxSharedBody; {
			reply, err := r.call(from, message{Read: s.SHA, Offset: len(body)}, timeout)
			if err != nil {
				return err
			}
			if body = append(body, reply.Piece...); reply.Last {
				_ = r.cache.LoadShared(body, s, r.flushed.Load) // another attempt would not compile either
			}
			if reply.Last || len(reply.Piece) == 0 { // without a piece, it is too large or has been removed
				break
			}
		}
	}
	return nil
}

// needs records a peer's script, and reports whether its body must be read.
func (r *Replicator) needs(s script.Shared) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.version == 0 { // from now on, this node also supplies new peers
		r.changedLocked()
	}
	r.clock = max(r.clock, s.Stamp)
	return s.Stamp > r.flushed.Load() && !r.cache.MarkShared(s)
}
