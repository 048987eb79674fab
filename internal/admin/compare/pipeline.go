package compare

import (
	"bufio"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/dumpconv"
	"clusternode/internal/encoding/safetext"
	"clusternode/resp"
)

const (
	// pipelineWeight limits the requests in flight, and with them the server's output buffer.
	pipelineWeight = 256
	// pageWeight is the weight of a request for a further page of a large value. A first page weighs by its
	// expected size, and other requests 1 or nothing.
	pageWeight = 32
	// weightBytes is the size of a reply that has the weight 1.
	weightBytes = 16 << 10
	// maxLiteral is the length above which a string in a reply is replaced by its hash.
	maxLiteral = 96
)

// keepPolicy says which strings of a reply are needed in full.
type keepPolicy int

const (
	keepNone   keepPolicy = iota
	keepFields            // the field names in a reply of HSCAN
	keepAll
)

// readRequest is a command and what to do with its reply.
type readRequest struct {
	args   []string
	keep   keepPolicy
	weight int
	first  bool // it asks for the first page of a value, whose size is only a guess
	sum    *keySummary
	// then may add requests. size is the number of bytes in the reply's strings.
	then func(v resp.Value, size int) error
}

// readPipeline runs requests on one connection and holds one reply at a time.
type readPipeline struct {
	// firstPages is how many of them may be in flight. It grows while they turn out to be small.
	firstPages int

	asking bool // ASKING precedes each command, so that a node which imports the slot answers

	conn    *client.Conn
	pending []readRequest       // The newest run first, so that few values are in progress.
	decoder *dumpconv.Converter // nil until a value is read with DUMP
	bytes   int64               // of the strings in all replies

	group      []readRequest // in flight
	out        resp.Writer
	extendedAt int64 // bytes when the deadline was last extended
}

func (p *readPipeline) run(ctx context.Context) error {
	defer func() {
		if p.decoder != nil {
			p.decoder.Close()
			p.decoder = nil
		}
	}()
	w := &p.out
	for len(p.pending) > 0 {
		if ctx.Err() != nil {
			return errors.New("interrupted")
		}
		first := len(p.pending)
		pages := 0
		for weight := 0; first > 0 && weight < pipelineWeight && pages <= p.firstPages; weight += p.pending[first].weight {
			first--
			if p.pending[first].first {
				pages++
			}
		}
		p.group = append(p.group[:0], p.pending[first:]...)
		group := p.group
		p.pending = slices.Delete(p.pending, first, len(p.pending))
		w.Buf = w.Buf[:0]
		for _, r := range group {
			if p.asking {
				w.Strings([]string{"ASKING"})
			}
			w.Strings(r.args)
		}
		if _, err := p.conn.Send(time.Minute, w.Buf, 0); err != nil {
			return err
		}
		var largest int64
		for _, r := range group {
			before := p.bytes
			if err := p.receive(r); err != nil {
				p.conn.Failed = true // Replies are left unread.
				return err
			}
			if r.first {
				largest = max(largest, p.bytes-before, 1)
			}
		}
		if largest > 0 {
			p.firstPages = min(2*p.firstPages+2, pipelineWeight, int(pipelineWeight*weightBytes/largest))
		}
	}
	return nil
}

func (p *readPipeline) receive(r readRequest) error {
	c := p.conn
	if c.In.Buffered() == 0 || r.weight == pageWeight || p.bytes-p.extendedAt > pageBytes { // Most replies need no read.
		p.extendedAt = p.bytes
		if err := c.Socket.SetDeadline(time.Now().Add(time.Minute)); err != nil {
			return c.Fail(err)
		}
	}
	if p.asking {
		if _, err := client.ReadElement(c.In); err != nil { // If it was refused, so is the command.
			return c.Fail(err)
		}
	}
	in := hashingReader{in: c.In, keep: r.keep}
	v, err := in.read(0, 0)
	if err != nil {
		return c.Fail(err)
	}
	p.bytes += int64(in.size)
	if !v.IsError() {
		if err := r.then(v, in.size); err != nil {
			return fmt.Errorf("%s: %s of key %q: %w", c.Addr, r.args[0], r.key(), err)
		}
		return nil
	}
	switch code, _, _ := strings.Cut(v.Str, " "); {
	case client.IsKeyChanged(v.Str):
		r.sum.torn = true
		return nil
	case code == "MOVED", code == "ASK":
		return slotsMoved(c.Addr)
	}
	return c.Refused(safetext.Line(safetext.HideArguments(v.Str)))
}

func (r *readRequest) key() string {
	if r.args[0] == "XINFO" || r.args[0] == "MEMORY" {
		return r.args[2]
	}
	return r.args[min(1, len(r.args)-1)]
}

// hashingReader reads one RESP2 reply without holding its long strings in memory.
type hashingReader struct {
	in   *bufio.Reader
	keep keepPolicy
	size int
}

// read reads the element with the given index in an array at the given depth.
func (h *hashingReader) read(depth, index int) (resp.Value, error) {
	limits := resp.DefaultReplyLimits
	head, err := client.ReadElement(h.in)
	v, n := resp.Value{Type: head.Type}, int(head.N)
	switch {
	case err != nil:
	case v.Type != '$' && v.Type != '*':
		v.Str = string(head.Text)
	case depth > limits.MaxDepth, v.Type == '*' && n > limits.MaxElems:
		err = client.ErrMalformed
	case n == -1:
		v.Null = true
	case v.Type == '$':
		v.Str, err = h.readString(n, h.keep == keepAll || h.keep == keepFields && depth == 2 && index%2 == 0)
	default:
		v.Elems = make([]resp.Value, 0, min(n, firstPageElements))
		for i := 0; i < n && err == nil; i++ {
			var e resp.Value
			e, err = h.read(depth+1, i)
			v.Elems = append(v.Elems, e)
		}
	}
	return v, err
}

func (h *hashingReader) readString(n int, keep bool) (string, error) {
	h.size += n
	if (n <= maxLiteral || keep) && n <= h.in.Buffered() {
		whole, _ := h.in.Peek(n) // It is buffered.
		literal := string(whole)
		return literal, client.ReadBulk(h.in, io.Discard, int64(n))
	}
	var text strings.Builder
	var err error
	switch {
	case n <= maxLiteral || keep:
		err = client.ReadBulk(h.in, &text, int64(n))
	default:
		sum := sha256.New()
		err = client.ReadBulk(h.in, sum, int64(n))
		// The padding makes it longer than any literal, so that it cannot equal one.
		text.Write(sum.Sum(make([]byte, maxLiteral+1-sha256.Size, maxLiteral+1)))
	}
	return text.String(), err
}
