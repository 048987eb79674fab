package proxy

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"time"

	"clusternode/internal/command/core"
	"clusternode/resp"
)

// A command that changes the connection runs on the local backend. If it succeeds, the session keeps it, and replays it
// on each other backend before the next request.

// setting is a part of a connection's state. They are replayed in this order.
type setting int

const (
	setLogin setting = iota
	setName
	setProtocol // after those two, because HELLO may carry them
	setDatabase
	setLibName
	setLibVersion
	setNoEvict
	setNoTouch
	settings
)

// state is what the client has set.
type state struct {
	login    credentials
	serial   int // counts the changes
	commands [settings]struct {
		raw    []byte
		serial int
	}
}

func (t *state) set(which setting, args ...[]byte) {
	t.serial++
	t.commands[which].raw, t.commands[which].serial = encode(args...), t.serial
}

// setState executes a command of the kind setsState.
func (s *session) setState(c call) error {
	if s.refusesLogin(c) {
		return s.fail(core.ErrTenantChange)
	}
	reply, err := s.changeState(c)
	if s.w.Raw(reply); err != nil {
		return err
	}
	if err := s.updateSubscribed(); err != nil {
		return err
	}
	return s.renewLogins()
}

// renewLogins gives a tenant's new login to the idle backends at once. Their nodes would otherwise close the client
// when its former password is removed. A backend that cannot be reached is dropped.
func (s *session) renewLogins() error {
	if s.tenant() == 0 {
		return nil
	}
	for _, b := range slices.Clone(s.remotes) {
		if b.serial >= s.state.commands[setLogin].serial {
			continue
		}
		_, err := s.connect(b.node)
		if _, unusable := errors.AsType[*unusableError](err); err != nil && !unusable {
			return err
		}
	}
	s.retryUntil = time.Time{}
	return nil
}

func (s *session) changeState(c call) (reply []byte, err error) {
	refusal, refused, err := s.ask(s.local, false, c.raw, &reply)
	switch {
	case err != nil:
		return nil, err
	case refused:
		return []byte("-" + refusal + "\r\n"), s.resume(s.local)
	case errorText(reply) == "":
		s.remember(c)
	}
	return reply, nil
}

func (s *session) remember(c call) {
	t := &s.state
	switch c.spec.Name {
	case "auth":
		t.set(setLogin, c.args...)
		s.followLogin(c)
	case "hello":
		s.rememberHello(c.args)
		s.followLogin(c)
	case "select":
		shown, _ := resp.ParseInt(c.args[1])
		if db := s.tenant().DB(int(shown)); db != s.db {
			s.db = db
			t.set(setDatabase, c.args...)
		}
	case "setname":
		t.set(setName, c.args...)
	case "setinfo":
		if bytes.EqualFold(c.args[2], []byte("lib-name")) {
			t.set(setLibName, c.args...)
		} else {
			t.set(setLibVersion, c.args...)
		}
	case "no-evict":
		t.set(setNoEvict, c.args...)
	case "no-touch":
		t.set(setNoTouch, c.args...)
	}
}

// rememberHello takes a valid HELLO apart, so that a later AUTH replaces its password.
func (s *session) rememberHello(args [][]byte) {
	if len(args) == 1 {
		return
	}
	t, hello, version := &s.state, args[0], args[1]
	for options := args[2:]; len(options) >= 2; {
		if len(options) >= 3 && bytes.EqualFold(options[0], []byte("auth")) {
			t.set(setLogin, hello, version, options[0], options[1], options[2])
			options = options[3:]
		} else {
			t.set(setName, hello, version, options[0], options[1])
			options = options[2:]
		}
	}
	t.set(setProtocol, hello, version)
	s.setProtocol(int(version[0] - '0'))
}

// replay gives a remote backend the client's state. No request is sent before the node has accepted it.
func (s *session) replay(b *backend) error {
	t, held := &s.state, b.holds
	if t.commands[setLogin].serial > b.serial && s.changesTenant(t.login) {
		s.w.Error(resp.ErrWrongPass + " (this connection's password has changed)")
		return s.disconnect()
	}
	var sent []setting
	for which := range settings {
		if c := &t.commands[which]; c.serial > b.serial || which == setProtocol && c.serial > 0 && len(sent) > 0 {
			b.unsent, sent = append(b.unsent, c.raw...), append(sent, which)
		}
	}
	if err := s.transmit(b); err != nil {
		return err
	}
	for _, which := range sent {
		var reply []byte
		refusal, refused, err := s.receive(b, &reply)
		switch text := errorText(reply); {
		case err != nil:
			return err
		case refused:
			return &unusableError{reply: refusal}
		case text == "" || which != setLogin && which != setProtocol && which != setDatabase:
		case strings.HasPrefix(text, "LOADING"):
			return &unusableError{reply: text}
		case text == resp.ErrWrongPass && s.tenant() != 0:
			return &unusableError{reply: "LOADING A node does not know this tenant's password yet"}
		case text == core.ErrTenantMaxClients:
			s.w.Error(text)
			return errEnd
		case which == setLogin:
			s.w.Error(text + " (node " + b.node + " has refused this connection's login: the password has changed, or the users differ between nodes)")
			return s.disconnect()
		default:
			return &unusableError{text, true}
		}
	}
	if err := s.tracker.replay(b); err != nil {
		return err
	}
	b.serial, b.holds = t.serial, held // these replies had no values
	return nil
}

// reset is RESET.
func (s *session) reset(c call) error {
	s.repliesOff, s.skips = false, false
	s.applyReplyMode()
	s.dropRemotes()
	s.writes.restart()
	s.local.unsent = append(s.local.unsent, c.raw...)
	s.state, s.db, s.authenticated = state{}, 0, false
	s.local.listener = listener{}
	s.resetComponents()
	s.setProtocol(2)
	_, err := s.control(s.local, controlMark)
	return err
}

// updateSubscribed gives the backends with subscriptions the client's state at once, because the format of their
// messages depends on it.
func (s *session) updateSubscribed() error {
	for _, b := range slices.Clone(s.remotes) {
		if b.subscriptions > 0 {
			if err := s.replay(b); err != nil {
				return &brokenError{err.Error()}
			}
		}
	}
	return nil
}

// trackingChanged makes the remote backends begin to track before their next request.
func (s *session) trackingChanged() error {
	s.state.serial++
	return s.updateSubscribed()
}
