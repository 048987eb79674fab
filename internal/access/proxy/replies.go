package proxy

import (
	"bytes"
	"errors"
	"io"
	"strconv"
	"strings"

	"clusternode/internal/netx/reactor"
	"clusternode/internal/sys/bufpool"
	"clusternode/resp"
)

var errMalformed = errors.New("malformed reply")

// replyReader finds the ends of replies in a node's output, without decoding them.
type replyReader struct {
	buf     []byte
	at      int // the start of what is unread
	size    readSize
	inReply bool // a part of a reply has been taken

	elements int // that the reply still has
	bulk     int // bytes that the current string still has, with its CRLF
}

func (r *replyReader) buffered() int { return len(r.buf) - r.at }

func (r *replyReader) compact() {
	r.buf, r.at = r.buf[:copy(r.buf, r.buf[r.at:])], 0
}

func (r *replyReader) readFrom(from io.Reader) (int, error) {
	r.compact()
	r.buf = bufpool.Reserve(r.size.fit(r.buf), 1)
	room := r.buf[len(r.buf):cap(r.buf)]
	n, err := from.Read(room)
	r.buf = r.buf[:len(r.buf)+n]
	if n == len(room) {
		r.size.note(r.buf)
	}
	r.release() // if nothing has arrived, the session may wait for long
	return n, err
}

// release returns a large buffer to the pool if all of it has been read. That invalidates the results of next.
func (r *replyReader) release() {
	if cap(r.buf) > keptBuffer && r.buffered() == 0 {
		r.compact()
		release(&r.buf)
	}
}

// next returns as much of the current reply as has arrived, and whether that completes it. The bytes are valid until
// the reader gets more.
func (r *replyReader) next() (part []byte, complete bool, err error) {
	if !r.inReply {
		r.elements = 1
	}
	from := r.at
	for {
		skip := min(r.bulk, r.buffered())
		if r.at, r.bulk = r.at+skip, r.bulk-skip; r.bulk > 0 || r.elements == 0 {
			break
		}
		end := bytes.IndexByte(r.buf[r.at:], '\n')
		if end < 0 {
			break
		}
		if end < 2 || !r.takeLine(r.buf[r.at:r.at+end-1]) {
			return nil, false, errMalformed
		}
		r.at += end + 1
	}
	complete = r.elements == 0 && r.bulk == 0
	r.inReply = !complete && (r.inReply || r.at > from)
	return r.buf[from:r.at], complete, nil
}

// takeLine accounts for the first line of an element.
func (r *replyReader) takeLine(line []byte) bool {
	r.elements--
	switch line[0] {
	case '+', '-', ':', '_', '#', ',', '(', '@':
		return true
	}
	n, ok := resp.ParseInt(line[1:])
	if !ok || n < -1 || n > 1<<40 {
		return false
	}
	switch line[0] {
	case '$', '=', '!':
		if n >= 0 {
			r.bulk = int(n) + 2
		}
	case '*', '~', '>':
		r.elements += max(int(n), 0)
	case '%':
		r.elements += 2 * max(int(n), 0)
	case '|':
		r.elements += 2*max(int(n), 0) + 1
	default:
		return false
	}
	return true
}

// peek returns the first byte of a backend's next output.
func (s *session) peek(b *backend) (byte, error) {
	for b.replies.buffered() == 0 {
		if err := s.fill(b); err != nil {
			return 0, err
		}
	}
	return b.replies.buf[b.replies.at], nil
}

// copyReply appends a backend's next reply or message to a sink. What is for the client is written as it arrives.
func (s *session) copyReply(b *backend, sink *[]byte) error {
	for {
		part, complete, err := b.replies.next()
		if err != nil {
			return &brokenError{"node " + b.node + " has sent a " + err.Error()}
		}
		captured := sink != &s.out.Buf && sink != &s.muted.Buf
		if !captured {
			*sink = bufpool.Reserve(*sink, len(part))
		}
		if *sink = append(*sink, part...); captured {
			s.captured += len(part)
		} else if len(*sink) >= largeBuffer {
			err = s.flush()
		}
		if err == nil && !complete {
			err = s.fill(b)
		}
		if err != nil || complete {
			return err
		}
	}
}

// receive appends a backend's next reply to a sink, after passing RESP3 messages on to the client. If that is a frame
// instead, it returns its text.
func (s *session) receive(b *backend, sink *[]byte) (frame string, isFrame bool, err error) {
	for {
		switch first, err := s.peek(b); {
		case err != nil:
			return "", false, err
		case first == '@':
			frame, err = s.readFrame(b)
			return frame, true, err
		case first != '>':
			if b.tracks && sink != &s.out.Buf {
				b.holds = true
			}
			return "", false, s.copyReply(b, sink)
		}
		if err := s.receiveMessage(b); err != nil {
			return "", false, err
		}
	}
}

func (s *session) readFrame(b *backend) (string, error) {
	var line []byte
	if err := s.copyReply(b, &line); err != nil {
		return "", err
	}
	frame := string(line[1 : len(line)-2])
	b.skipping = b.skipping || !strings.HasPrefix(frame, "=")
	return frame, nil
}

// The control commands; see server/proxied.go.
var (
	controlBegin  = []byte("@proxy begin\r\n")
	controlResume = []byte("@proxy resume\r\n")
	controlAsking = []byte("@proxy asking\r\n")
	controlMark   = []byte("@proxy mark\r\n")
	controlBoot   = []byte("@proxy boot\r\n")
	controlAdopt  = []byte("@proxy adopt\r\n")
	controlSlots  = []byte("@proxy slots\r\n")

	controlPosition = encode([]byte("@proxy"), []byte("position")) // an inline command is slower to parse
)

// mark is a node's reply to a control command.
type mark struct {
	subscriptions int
	number        uint64 // the sum of slots.Weight for what it serves, or when it started
	node          string // an ID that follows the number, or ""

	// Of the output before it.
	refusal string
	refused bool
}

// control sends a control command to a backend that has nothing in flight.
func (s *session) control(b *backend, command []byte) (mark, error) {
	b.unsent = append(b.unsent, command...)
	if err := s.transmit(b); err != nil {
		return mark{}, err
	}
	return s.untilMark(b)
}

// untilMark passes all output on to the client up to the next mark.
func (s *session) untilMark(b *backend) (m mark, err error) {
	for {
		first, err := s.peek(b)
		if err == nil && first != '@' {
			if first == '>' || first == '*' {
				err = s.receiveMessage(b)
			} else if s.delays && s.w == &s.out {
				err = s.copyReply(b, &s.delayed)
			} else {
				err = s.copyReply(b, &s.w.Buf)
			}
			if err == nil {
				continue
			}
		}
		var frame string
		if err == nil {
			frame, err = s.readFrame(b)
		}
		if numbers, ok := strings.CutPrefix(frame, "="); ok || err != nil {
			subscriptions, sum, _ := strings.Cut(numbers, " ")
			sum, m.node, _ = strings.Cut(sum, " ")
			m.subscriptions, _ = strconv.Atoi(subscriptions)
			m.number, _ = strconv.ParseUint(sum, 10, 64)                         // 0 unless it was asked for
			if pipe, ok := b.link.(reactor.Widener); ok && m.subscriptions > 0 { // publishers do not wait for a subscriber
				pipe.Widen()
			}
			return m, err
		}
		if !m.refused {
			m.refusal, m.refused = frame, true
		}
	}
}

// resume makes a backend execute requests again after a refusal, which has discarded the client's watches.
func (s *session) resume(b *backend) error {
	if !b.skipping {
		return nil
	}
	b.skipping = false
	s.tx.loseWatches(b)
	_, err := s.control(b, controlResume)
	return err
}

// errorText returns the text of an error reply, or "".
func errorText(reply []byte) string {
	if text, ok := bytes.CutPrefix(reply, []byte("-")); ok {
		return string(bytes.TrimSuffix(text, []byte("\r\n")))
	}
	return ""
}

// cutHeader splits a reply into the number in its first line and the rest.
func cutHeader(reply []byte) (n int64, rest []byte) {
	line, rest, _ := bytes.Cut(reply, []byte("\r\n"))
	if len(line) > 1 {
		n, _ = resp.ParseInt(line[1:])
	}
	return n, rest
}

// elementsOf splits a complete aggregate reply.
func elementsOf(reply []byte) (elements [][]byte) {
	_, rest := cutHeader(reply)
	for r := (replyReader{buf: rest}); r.buffered() > 0; {
		element, complete, _ := r.next()
		if !complete {
			break
		}
		elements = append(elements, element)
	}
	return elements
}
