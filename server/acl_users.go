package server

import (
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"clusternode/command"
	"clusternode/config"
	"clusternode/internal/acl"
	"clusternode/internal/errtext"
	"clusternode/pubsub"
)

// accessControl is the node's ACL state.
type accessControl struct {
	users  *acl.Registry
	log    acl.Log
	logLen config.Var // acllog-max-len
	// file is the absolute path of aclfile, or "". CONFIG SET dir does not move it.
	file   string
	fileMu sync.Mutex // serializes ACL LOAD and ACL SAVE

	// setting is held during a CONFIG SET of requirepass, and deferred is true meanwhile.
	// CONFIG REWRITE and ACL LOAD hold it too, because they combine requirepass with the users.
	setting     sync.Mutex
	deferred    atomic.Bool
	requirepass atomic.Pointer[string] // the value that was applied last
}

// superuser is the account of the primary's stream and of the AOF.
var superuser acl.Account

// bindACL creates the users of the configuration.
func (s *Server) bindACL(table *command.Table) error {
	a, cfg := &s.access, s.cfg
	a.users = acl.NewRegistry(acl.NewCatalog(table))
	a.logLen, a.file = cfg.Var("acllog-max-len"), cfg.Path("aclfile")
	s.apply(func() error {
		a.users.SetAllChannels(cfg.String("acl-pubsub-default") == "allchannels")
		return nil
	}, "acl-pubsub-default")
	s.apply(func() error {
		if !a.deferred.Load() {
			s.applyRequirepass()
		}
		return nil
	}, "requirepass")
	if a.file != "" {
		if err := s.loadACLFile(); err != nil {
			return errtext.Phrase("Aborting Redis startup because of ACL errors: %s", err)
		}
		return nil
	}
	var users []*acl.User
	for _, line := range cfg.Users() {
		var err error
		if users, err = acl.Declare(a.users.Options(), users, line.Name, line.Rules); err != nil {
			return line.Fault(err)
		}
	}
	s.replaceUsers(users)
	cfg.RewriteUsersFrom(s.userLines)
	return nil
}

// applyRequirepass gives the default user a changed requirepass.
func (s *Server) applyRequirepass() {
	password := s.cfg.String("requirepass")
	if old := s.access.requirepass.Swap(&password); old == nil || *old != password {
		s.access.users.SetDefaultPassword(password)
	}
}

// deferRequirepass keeps a CONFIG SET from changing the default user until done is called.
// If another directive fails, restoring requirepass would not restore the passwords that ACL
// rules gave that user, and could leave it without any.
func (s *Server) deferRequirepass(pairs []config.Pair) (done func()) {
	if !slices.ContainsFunc(pairs, func(p config.Pair) bool { return config.Lookup(p.Name) == config.Lookup("requirepass") }) {
		return func() {}
	}
	a := &s.access
	a.setting.Lock()
	a.deferred.Store(true)
	return func() {
		a.deferred.Store(false)
		s.applyRequirepass()
		a.setting.Unlock()
	}
}

func (s *Server) replaceUsers(users []*acl.User) {
	s.access.setting.Lock()
	defer s.access.setting.Unlock()
	password := *s.access.requirepass.Load()
	s.access.users.Replace(users, password)
	if u := s.access.users.Default().User(); password != "" && u.Enabled() && (u.NoPass() || !u.Accepts([]byte(password))) {
		s.log.Warning("The directive 'requirepass' has no effect: the ACL rules of the default user replace it. Check them with ACL GETUSER default")
	}
}

// loadACLFile replaces all users, or none if the file is broken.
func (s *Server) loadACLFile() error {
	a := &s.access
	a.fileMu.Lock()
	defer a.fileMu.Unlock()
	content, err := os.ReadFile(a.file)
	if err != nil {
		return errtext.Phrase("Error loading ACLs, opening file '%s': %s", a.file, config.Reason(err))
	}
	users, err := acl.ParseFile(a.users.Options(), a.file, content)
	if err == nil {
		s.replaceUsers(users)
	}
	return err
}

func (s *Server) saveACLFile() error {
	a := &s.access
	a.fileMu.Lock()
	defer a.fileMu.Unlock()
	return config.ReplaceFile(a.file, acl.FormatFile(a.users.Users()))
}

// userLines returns the users for CONFIG REWRITE. A node that uses only requirepass gets no
// "user" line, which would override later edits of requirepass and which older releases refuse.
func (s *Server) userLines() (lines []config.User) {
	implied := acl.DefaultUser(s.access.users.Options(), s.cfg.String("requirepass")).String()
	for _, u := range s.access.users.Users() {
		text := u.String()
		lines = append(lines, config.User{Name: u.Name(), Rules: strings.Split(text, " ")[2:], Implied: text == implied})
	}
	return lines
}

// disconnectRevoked closes the connections of deleted users, and those with a subscription that
// their user may not have any more. self, which changed the users, gets its reply first.
func (s *Server) disconnectRevoked(self *conn) {
	for _, c := range s.byID.all() {
		switch {
		case !c.revoked():
		case c == self:
			c.Flags |= command.ClientCloseAfterReply
		default:
			c.killed.Store(true)
			s.stopWaiting(c)
			if m := c.member.Load(); m != nil {
				m.Close() // no later message may overtake the request to close
			}
			c.outlet.post(letter{kind: letterHangUp, c: c})
		}
	}
}

// revoked reports whether the connection has to be closed. Any goroutine may call it.
func (c *conn) revoked() bool {
	u, m := c.restricted(), c.member.Load()
	if u == nil || u.Deleted() || m == nil {
		return u != nil && u.Deleted()
	}
	for _, kind := range []pubsub.Kind{pubsub.Channel, pubsub.Pattern, pubsub.Shard} {
		for _, name := range m.Names(kind) {
			if !u.MayListen(name, kind == pubsub.Pattern) {
				return true
			}
		}
	}
	return false
}

// confirmSubscriptions closes a client that lost a channel between the check of its command and
// the subscription: disconnectRevoked may have looked too early.
func (c *conn) confirmSubscriptions(kind pubsub.Kind, names [][]byte) {
	u := c.restricted()
	if u != nil && slices.ContainsFunc(names, func(name []byte) bool { return !u.MayListen(string(name), kind == pubsub.Pattern) }) {
		c.dropSubscriptions()
		c.Flags |= command.ClientCloseAfterReply
	}
}

// all returns the open connections.
func (t *clientIDs) all() []*conn {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return slices.Collect(maps.Values(t.m))
}
