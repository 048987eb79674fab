package monitor

import (
	"bufio"
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/encoding/safetext"
	"clusternode/internal/overview"
	"clusternode/slots"
)

// pollBuffer holds the replies of a usual poll.
const pollBuffer = 32 << 10

// pollLink is a connection to a polled node.
type pollLink struct {
	// constant
	node    *polled
	ctx     context.Context
	source  overview.Source
	who     *client.Credentials // see poller
	replies chan *reading       // holds one

	asking bool // a goroutine runs read, and owns the fields below

	conn       *client.Conn // nil: not connected
	disconnect func()
	noCalls    bool // this connection's node does not know WITHCALLS
}

// read polls the node. A connection that the node has closed, as after CLIENT KILL or its timeout, is replaced at once.
func (l *pollLink) read(q question) *reading {
	reused, began := l.conn != nil, time.Now()
	r, err := l.exchange(q)
	if err != nil && reused && client.ErrorReply(err) == "" && time.Since(began) < client.Timeout {
		r, err = l.exchange(q)
	}
	if err != nil {
		return &reading{at: time.Now(), err: err}
	}
	return r
}

// exchange authenticates in every poll, because a connection keeps its user after a password has changed.
func (l *pollLink) exchange(q question) (r *reading, err error) {
	_, secure := l.source.Entry()
	if l.conn != nil && (l.conn.Addr != q.addr || l.conn.Secure != (secure != nil)) {
		l.close()
	}
	if q.addr == "" {
		return nil, fmt.Errorf("node %s has no known address", q.id)
	}
	if l.conn == nil {
		if l.conn, l.disconnect, err = connect(l.ctx, q.addr, l.source, l.who); err != nil {
			return nil, err
		}
		l.conn.In = bufio.NewReaderSize(l.conn.Socket, pollBuffer)
	}
	if r, err = l.ask(q); err != nil {
		l.close()
		return r, err
	}
	if l.who == nil { // the dashboard runs inside a node
		r.topology = topology.WithNodeAddresses(r.topology, r.info, l.conn.Secure)
	} else {
		r.topology = topology.InNetworkOf(l.conn, r.topology, r.info)
	}
	return r, nil
}

func (l *pollLink) ask(q question) (*reading, error) {
	if l.who != nil {
		replies, err := l.conn.Exchange(client.Timeout, q.commands)
		if err != nil {
			return nil, err
		}
		return parseReading(q, replies)
	}
	auth := []string{"AUTH", l.source.User, l.source.Password}
	replies, err := l.conn.Exchange(client.Timeout, append([][]string{auth}, q.commands...))
	switch {
	case err != nil:
		return nil, err
	case replies[0].IsError(): // the other commands may have run as the earlier user
		return nil, &client.ReplyError{Addr: q.addr, Text: replies[0].Str}
	case q.slots:
		return l.askSlots()
	}
	return parseReading(q, replies[1:])
}

func (l *pollLink) askSlots() (*reading, error) {
	command := []string{"CLUSTER", "SLOT-STATS", "SLOTSRANGE", "0", strconv.Itoa(slots.Count - 1)}
	if !l.noCalls {
		command = append(command, "WITHCALLS")
	}
	if _, err := l.conn.Send(client.Timeout, client.EncodeCommands(command), 0); err != nil {
		return nil, err
	}
	r := &reading{at: time.Now(), errors: map[probe]string{probeSlots: ""}}
	first, err := l.conn.In.Peek(1)
	if err == nil && first[0] == '-' {
		var reply client.Element
		reply, err = client.ReadElement(l.conn.In)
		if err == nil && !l.noCalls && strings.HasPrefix(string(reply.Text), "ERR") {
			l.noCalls = true
			return l.askSlots()
		}
		r.errors[probeSlots] = safetext.Line(string(reply.Text))
	} else if err == nil {
		r.slots, err = readSlotStats(l.conn.In)
	}
	return r, err
}

func (l *pollLink) close() {
	l.disconnect()
	l.conn, l.noCalls = nil, false
}
