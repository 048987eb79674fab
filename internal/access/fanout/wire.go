package fanout

import (
	"context"
	"encoding/binary"
	"errors"
	"math"
	"slices"
	"time"

	"clusternode/internal/access/acl"
	"clusternode/internal/encoding/varint"
	"clusternode/resp"
	"clusternode/slots"
)

// A request is requestName and the pieces of an encoded message. Its reply is an array of a status and a body, or an
// error if the connection may not send requests. Numbers are varints, and strings and lists start with their length.
// Releases depend on this format. A later one can append fields to a message or a report.

const (
	maxPayload = 512 << 20
	pieceSize  = 1 << 20 // the lowest proto-max-bulk-len

	errTooLarge  = ReplyError("ERR The command would send more than 512 MiB between two nodes")
	errMalformed = ReplyError("ERR Malformed message from another node")
)

type operation uint8

const (
	opRead operation = iota
	opWrite
	opReadReplica
	opCall
	opSurvey
	opSurveyAndBrake
	opConfirm // the payload has the split slots
	opRelease
	opAwaitTurn
	operations
)

// message is a coordinator's request to one node.
type message struct {
	op       operation
	node     string        // the recipient, because an address can pass to another node
	timeout  time.Duration // 0: none
	client   client
	token    string   // of the survey
	position position // for opReadReplica
	slots    *slots.Set
	service  string
	payload  []byte

	sender *acl.Account          // the login of the connection on which it has arrived; nil on the coordinator
	admit  func(bytes int) error // see Round.AdmitAnswers; nil on the recipient
}

func (m *message) encode() []byte {
	b := make([]byte, 0, 256+len(m.payload))
	b = appendNumber(b, int64(m.op))
	b = varint.AppendBytes(b, m.node)
	b = appendNumber(b, int64(m.timeout))
	b = varint.AppendBytes(b, m.client.user)
	b = appendBool(b, m.client.tenant)
	b = appendNumber(b, int64(m.client.db))
	b = varint.AppendBytes(b, m.client.command)
	b = varint.AppendBytes(b, m.client.firstArg)
	b = varint.AppendBytes(b, m.token)
	b = appendPosition(b, m.position)
	b = appendSlots(b, m.slots)
	b = varint.AppendBytes(b, m.service)
	return varint.AppendBytes(b, m.payload)
}

func decodeMessage(b []byte) (*message, error) {
	d := decoder{Reader: varint.Reader{Rest: b}}
	m := &message{
		op:       operation(d.number(math.MaxUint8)),
		node:     d.Text(),
		timeout:  time.Duration(d.number(math.MaxInt64)),
		client:   client{user: d.Text(), tenant: d.bool(), db: int(d.number(math.MaxInt32)), command: d.Text(), firstArg: d.Text()},
		token:    d.Text(),
		position: d.position(),
		slots:    d.slots(),
		service:  d.Text(),
		payload:  d.Bytes(),
	}
	if len(m.payload) > maxPayload {
		d.Fail()
	}
	return m, d.Err(errMalformed)
}

func (m *message) command() []byte {
	encoded := m.encode()
	w := resp.Writer{Buf: make([]byte, 0, len(encoded)+64)}
	w.Array(1 + (len(encoded)+pieceSize-1)/pieceSize)
	w.BulkString(requestName)
	for piece := range slices.Chunk(encoded, pieceSize) {
		w.Bulk(piece)
	}
	return w.Buf
}

func writeAnswer(w *resp.Writer, body []byte, err error) {
	status := "ok"
	switch {
	case errors.Is(err, ErrRetry):
		status, body = "retry", []byte(err.Error())
	case errors.Is(err, context.DeadlineExceeded):
		status, body = "timeout", nil
	case err != nil:
		status, body = "error", []byte(err.Error())
	case len(body) > maxPayload:
		status, body = "error", []byte(errTooLarge)
	}
	w.Array(2)
	w.SimpleString(status)
	w.Bulk(body)
}

func readAnswer(reply resp.Value) ([]byte, error) {
	if len(reply.Elems) < 2 {
		return nil, errMalformed
	}
	switch body := reply.Elems[1].Str; reply.Elems[0].Str {
	case "ok":
		return []byte(body), nil
	case "retry":
		return nil, temporary(body)
	case "timeout":
		return nil, context.DeadlineExceeded
	case "error":
		return nil, ReplyError(body)
	}
	return nil, errMalformed
}

func (r *report) encode() []byte {
	b := appendPosition(nil, r.position)
	b = appendSlots(b, r.whole)
	b = appendSlots(b, r.importing)
	b = appendNumber(b, int64(len(r.departures)))
	for _, d := range r.departures {
		b = appendNumber(b, int64(d.slot))
		b = varint.AppendBytes(b, d.target)
		b = appendBool(b, d.hasKeys)
	}
	return b
}

func decodeReport(node string, b []byte) (*report, error) {
	d := decoder{Reader: varint.Reader{Rest: b}}
	r := &report{node: node, position: d.position(), whole: d.slots(), importing: d.slots()}
	for range d.number(slots.Count) {
		r.departures = append(r.departures, departure{slot: d.slot(), target: d.Text(), hasKeys: d.bool()})
	}
	return r, d.Err(errMalformed)
}

func appendNumber(b []byte, n int64) []byte { return binary.AppendUvarint(b, uint64(n)) }

func appendBool(b []byte, value bool) []byte {
	if value {
		return append(b, 1)
	}
	return append(b, 0)
}

func appendPosition(b []byte, p position) []byte {
	return appendNumber(varint.AppendBytes(b, p.replicationID), p.offset)
}

func appendSlots(b []byte, set *slots.Set) []byte {
	ranges := slices.Collect(set.Ranges())
	b = appendNumber(b, int64(len(ranges)))
	for _, r := range ranges {
		b = appendNumber(appendNumber(b, int64(r.First)), int64(r.Last))
	}
	return b
}

type decoder struct{ varint.Reader }

func (d *decoder) number(limit int64) int64 { return int64(d.Uint(uint64(limit))) }

func (d *decoder) bool() bool         { return d.number(1) == 1 }
func (d *decoder) slot() slots.Slot   { return slots.Slot(d.number(slots.Count - 1)) }
func (d *decoder) position() position { return position{d.Text(), d.number(math.MaxInt64)} }

func (d *decoder) slots() *slots.Set {
	set, next := new(slots.Set), slots.Slot(0)
	for range d.number(slots.Count) {
		r := slots.Range{First: d.slot(), Last: d.slot()}
		if r.First < next || r.Last < r.First {
			d.Fail()
			break
		}
		set.AddRange(r)
		next = r.Last + 1
	}
	return set
}
