package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"clusternode/internal/overview"
)

// pollLink is a connection to a polled node.
type pollLink struct {
	// constant
	node    *polled
	ctx     context.Context
	source  overview.Source
	replies chan *reading // holds one

	asking bool // a goroutine runs read, and owns the fields below

	conn       *conn // nil: not connected
	disconnect func()
}

// read polls the node. A connection that the node has closed, as after CLIENT KILL or its timeout, is replaced at once.
func (l *pollLink) read(q question) *reading {
	reused, began := l.conn != nil, time.Now()
	r, err := l.exchange(q)
	if err != nil && reused && errorReply(err) == "" && time.Since(began) < patience {
		r, err = l.exchange(q)
	}
	if err != nil {
		return &reading{at: time.Now(), err: withoutOptions(err)}
	}
	return r
}

// exchange authenticates in every poll, because a connection keeps its user after a password has changed.
func (l *pollLink) exchange(q question) (r *reading, err error) {
	_, secure := l.source.Entry()
	if l.conn != nil && (l.conn.addr != q.addr || l.conn.secure != (secure != nil)) {
		l.close()
	}
	if q.addr == "" {
		return nil, fmt.Errorf("node %s has no known address", q.id)
	}
	if l.conn == nil {
		if l.conn, l.disconnect, err = connect(l.ctx, q.addr, secure); err != nil {
			return nil, err
		}
	}
	if _, err = l.conn.do("AUTH", l.source.User, l.source.Password); err == nil {
		r, err = l.ask(q)
	}
	if err != nil {
		l.close()
	}
	return r, err
}

func (l *pollLink) ask(q question) (*reading, error) {
	replies, err := l.conn.exchange(patience, q.commands)
	if err != nil {
		return nil, err
	}
	return parseReading(q, replies)
}

func (l *pollLink) close() {
	l.disconnect()
	l.conn = nil
}

var optionHints = strings.NewReplacer(" (--tls)", "", " (--cert, --key)", "", "specify its tls-port, or omit --tls", "check that it has a tls-port")

// withoutOptions removes the advice about options of the command line from an error.
func withoutOptions(err error) error {
	var reply *replyError
	if errors.As(err, &reply) {
		text, _, _ := strings.Cut(reply.text, "; ")
		return &replyError{reply.addr, text}
	}
	return errors.New(optionHints.Replace(err.Error()))
}
