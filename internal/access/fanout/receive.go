package fanout

import (
	"io"
	"strconv"
	"unsafe"

	"clusternode/resp"
)

// okPrefix begins an answer without an error, up to the length of its body.
const okPrefix = "*2\r\n+ok\r\n$"

// refusal is an error of Round.AdmitAnswers. It says nothing about the other node.
type refusal struct{ error }

// readReply reads a reply. It calls admit, if that is set, before it allocates the body of an answer.
func (c *connection) readReply(admit func(bytes int) error) (resp.Value, error) {
	if admit == nil || !c.nextIs(okPrefix) {
		return c.ReadReply()
	}
	_, _ = c.In.Discard(len(okPrefix)) // it has been peeked
	line, err := c.In.ReadSlice('\n')
	if err != nil {
		return resp.Value{}, err
	}
	size, err := strconv.Atoi(string(line[:max(len(line)-2, 0)]))
	if err != nil || size < 0 || size > maxPayload {
		return resp.Value{}, errMalformed
	}
	if err := admit(size); err != nil {
		return resp.Value{}, refusal{err}
	}
	body := make([]byte, size+2)
	if _, err := io.ReadFull(c.In, body); err != nil {
		return resp.Value{}, err
	}
	if string(body[size:]) != "\r\n" {
		return resp.Value{}, errMalformed
	}
	return resp.Value{Type: '*', Elems: []resp.Value{{Type: '+', Str: "ok"}, {Type: '$', Str: unsafe.String(&body[0], size)}}}, nil
}

// nextIs waits for no more input than it needs to tell.
func (c *connection) nextIs(prefix string) bool {
	for n := 1; n <= len(prefix); n++ {
		if next, _ := c.In.Peek(n); string(next) != prefix[:n] {
			return false
		}
	}
	return true
}
