package proxy

import (
	"bytes"
	"errors"
	"slices"
	"strconv"

	clientcmd "clusternode/internal/command/client"
)

// listClients combines the replies to CLIENT LIST, in which each node has the clients of its own proxy.
func (s *session) listClients(answers []answer) {
	at := len(s.w.Buf)
	for _, a := range answers {
		_, text := cutHeader(a.reply)
		text = bytes.TrimSuffix(bytes.TrimPrefix(text, []byte("txt:")), []byte("\r\n"))
		if a.from.legacy {
			_, plainPort := s.routes.view.ClientAddress(a.from.node, false)
			_, tlsPort := s.routes.view.ClientAddress(a.from.node, true)
			text = legacyClients(text, plainPort, tlsPort)
		}
		s.w.Raw(text)
	}
	s.w.WrapText(at, true)
}

// legacyClients picks the clients of a legacy node's proxy from its CLIENT LIST. Unlike backends, they are not on the
// node's ordinary ports. They get the ID 0, because theirs are not unique. An error would keep RQ from starting a worker.
func legacyClients(list []byte, ordinaryPorts ...int) (text []byte) {
	for line := range bytes.Lines(list) {
		laddr := clientField(line, "laddr")
		port, err := strconv.Atoi(string(laddr[bytes.LastIndexByte(laddr, ':')+1:]))
		if err == nil && !slices.Contains(ordinaryPorts, port) && bytes.ContainsRune(clientField(line, "flags"), 'p') {
			_, rest, _ := bytes.Cut(line, []byte(" "))
			text = append(append(text, "id=0 "...), rest...)
		}
	}
	return text
}

func clientField(line []byte, name string) []byte {
	_, rest, _ := bytes.Cut(line, []byte(" "+name+"="))
	value, _, _ := bytes.Cut(rest, []byte(" "))
	return value
}

// withoutLegacy removes the legacy backends, to which an ID would mean another client. It returns one of them, or nil.
func withoutLegacy(backends []*backend) (current []*backend, old *backend) {
	for _, b := range backends {
		if b.legacy {
			old = b
		} else {
			current = append(current, b)
		}
	}
	return current, old
}

// askMembersOnce is askMembers for a command that must not be repeated.
func (s *session) askMembersOnce(backends []*backend, raw []byte) ([]answer, error) {
	answers, err := s.askMembers(backends, question{raw: raw})
	if _, unusable := errors.AsType[*unusableError](err); unusable {
		err = &unusableError{"TRYAGAIN A node has not answered, so only some nodes may have executed the command", true}
	}
	return answers, err
}

// unblockClient is CLIENT UNBLOCK.
func (s *session) unblockClient(c call, backends []*backend) error {
	backends, old := withoutLegacy(backends)
	answers, err := s.askMembersOnce(backends, c.raw)
	switch {
	case err != nil || s.relayError(answers):
		return err
	case slices.ContainsFunc(answers, func(a answer) bool { return string(a.reply) == ":1\r\n" }):
		s.w.Int(1)
	case old != nil:
		return needsUpgrade(old, "CLIENT UNBLOCK")
	default:
		s.w.Int(0)
	}
	return nil
}

// killClients is CLIENT KILL. The nodes reply the IDs of the clients that match, and close all but the caller.
func (s *session) killClients(c call, backends []*backend) error {
	backends, old := withoutLegacy(backends)
	named := clientcmd.OnlyClientIDs(c.args)
	if old != nil && (named == nil || !IsClientID(slices.Min(named))) {
		return needsUpgrade(old, "CLIENT KILL")
	}
	answers, err := s.askMembersOnce(backends, c.raw)
	if err != nil || s.relayError(answers) {
		return err
	}
	killed, killsItself := union(answers), false
	byID := [][]byte{c.args[0], c.args[1], []byte("id")}
	for _, element := range killed {
		id, _ := cutHeader(element)
		byID = append(byID, strconv.AppendInt(nil, id, 10))
		killsItself = killsItself || id == s.login.Identity().ID
	}
	if named == nil && len(killed) > 0 { // until their backends close, a blocked one could still pop an element
		if _, err := s.askMembersOnce(backends, encode(byID...)); err != nil {
			return err
		}
	}
	switch onlyAddress := len(c.args) == 3; {
	case !onlyAddress:
		s.w.Int(int64(len(killed)))
	case len(killed) == 0:
		s.w.Error(clientcmd.ErrNoSuchClient)
	default:
		s.w.OK()
	}
	if killsItself {
		return errEnd
	}
	return nil
}
