package proxy

import (
	"slices"
	"time"

	"clusternode/internal/sys/bufpool"
)

// A session's buffers come from bufpool. They start small and grow while reads fill them. Large ones go back to the
// pool whenever the session waits for its client, and the others are dropped when the client is idle.
const (
	smallBuffer = bufpool.MinSize
	keptBuffer  = 8 << 10 // the largest that is kept between pipelines
	largeBuffer = 64 << 10
	hugeBuffer  = 1 << 20 // is neither copied on the event loop nor kept

	shrinkAfter = time.Second
)

// release returns a buffer to the pool if it is large and empty. Nothing else may refer to the buffer.
func release(buf *[]byte) {
	if cap(*buf) > keptBuffer && len(*buf) == 0 {
		bufpool.Put(*buf)
		*buf = nil
	}
}

// readSize is the capacity that a read buffer should have. It outlasts the buffer, so that a long pipeline does not
// begin with short reads.
type readSize int

// note records that a read has filled a buffer.
func (z *readSize) note(filled []byte) { *z = readSize(min(4*cap(filled), largeBuffer)) }

// fit returns buf with at least that capacity. Nothing else may refer to buf.
func (z readSize) fit(buf []byte) []byte {
	return bufpool.Reserve(buf, max(int(z), smallBuffer)-len(buf))
}

// releaseBuffers is called between commands, when no call, request or reply points into the buffers.
func (s *session) releaseBuffers() {
	release(&s.unparsed)
	release(&s.out.Buf)
	release(&s.muted.Buf)
	s.local.replies.release()
	for _, b := range s.remotes {
		b.replies.release()
	}
}

// shrink drops the buffers of an idle client.
func (s *session) shrink() {
	if cap(s.unparsed) > max(smallBuffer, 2*len(s.unparsed)) && len(s.unparsed) < hugeBuffer {
		s.unparsed = slices.Clone(s.unparsed)
	}
	s.args, s.keys, s.byNode, s.batch, s.out.Buf, s.muted.Buf = nil, nil, nil, batch{}, nil, nil
	s.in.size, s.retryUntil = 0, time.Time{}
	s.local.shrink()
	for _, b := range s.remotes {
		b.shrink()
	}
}
