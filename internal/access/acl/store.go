package acl

import (
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/config"
	"clusternode/internal/command/core"
	"clusternode/internal/command/errtext"
	"clusternode/internal/encoding/filesum"
	"clusternode/internal/redislog"
)

// Store is the node's ACL state. It must be opened before any use but Handlers.
type Store struct {
	Users *Registry
	Log   Log

	cfg    *config.Config
	log    *redislog.Logger
	logLen config.Var // acllog-max-len
	// file is the absolute path of aclfile, or "". CONFIG SET dir does not move it.
	file   string
	fileMu sync.Mutex // serializes ACL LOAD and ACL SAVE

	// setting is held during a CONFIG SET of requirepass, and deferred is true meanwhile.
	// CONFIG REWRITE and ACL LOAD hold it too, because they combine requirepass with the users.
	setting     sync.Mutex
	deferred    atomic.Bool
	requirepass atomic.Pointer[string] // the value that was applied last
	rewritten   []*User                // what userLines returned last; guarded by setting

	saved atomic.Pointer[userRules] // the local users when they were last known to equal the files
}

// Open creates the users of the configuration.
func (s *Store) Open(cfg *config.Config, log *redislog.Logger, table *core.Table) error {
	s.cfg, s.log = cfg, log
	s.Users = NewRegistry(NewCatalog(table))
	s.Users.catalog.databases = max(cfg.Int("databases"), cfg.Int("cluster-databases"))
	s.logLen, s.file = cfg.Var("acllog-max-len"), cfg.Path("aclfile")
	s.apply(func() error {
		s.Users.SetAllChannels(cfg.String("acl-pubsub-default") == "allchannels")
		return nil
	}, "acl-pubsub-default")
	s.apply(func() error {
		if !s.deferred.Load() {
			s.applyRequirepass()
		}
		return nil
	}, "requirepass")
	if s.file != "" {
		_, err := filesum.CheckCompanion(s.file)
		if err == nil {
			err = s.loadACLFile()
		}
		if err != nil {
			return errtext.Phrase("Aborting Redis startup because of ACL errors: %s", err)
		}
		return nil
	}
	users, err := s.declaredIn(cfg)
	if err != nil {
		return err
	}
	cfg.RewriteUsersFrom(s.userLines)
	return s.replaceUsers(users)
}

// declaredIn returns the users of the "user" lines.
func (s *Store) declaredIn(cfg *config.Config) (users []*User, err error) {
	for _, line := range cfg.Users() {
		if users, err = Declare(s.Users.Options(), users, line.Name, line.Rules); err != nil {
			return nil, line.Fault(err)
		}
	}
	return users, nil
}

// apply calls f now and after each change of the directive.
func (s *Store) apply(f func() error, directive string) {
	_ = f() // at the start nothing can be refused: Load has checked the values
	s.cfg.HookAll(f, directive)
}

// Record adds a denial to ACL LOG. client describes the connection, if there is one.
func (s *Store) Record(e Event, client string) {
	s.Log.Add(e, client, time.Now().UnixMilli(), s.logLen.Load())
}

// applyRequirepass gives the default user a changed requirepass.
func (s *Store) applyRequirepass() {
	password := s.cfg.String("requirepass")
	if old := s.requirepass.Swap(&password); old == nil || *old != password {
		s.Users.SetDefaultPassword(password)
	}
}

// DeferRequirepass keeps a CONFIG SET from changing the default user until done is called.
// If another directive fails, restoring requirepass would not restore the passwords that ACL
// rules gave that user, and could leave it without any.
func (s *Store) DeferRequirepass(pairs []config.Pair) (done func()) {
	if !slices.ContainsFunc(pairs, func(p config.Pair) bool { return config.Lookup(p.Name) == config.Lookup("requirepass") }) {
		return func() {}
	}
	s.setting.Lock()
	s.deferred.Store(true)
	return func() {
		s.deferred.Store(false)
		s.applyRequirepass()
		s.setting.Unlock()
	}
}

// RewriteConfig runs CONFIG REWRITE. It waits until a new requirepass has reached the default
// user, whose old rules would otherwise be saved and override it at the next start.
func (s *Store) RewriteConfig() error {
	s.setting.Lock()
	defer s.setting.Unlock()
	err := s.cfg.Rewrite()
	if err == nil && s.file == "" {
		s.Users.noteSaved(s.rewritten)
	}
	s.Unsaved() // This notes which users are saved now. The command line overrides the file.
	return err
}

func (s *Store) replaceUsers(users []*User) error {
	s.setting.Lock()
	defer s.setting.Unlock()
	password := *s.requirepass.Load()
	if err := s.Users.Replace(users, password); err != nil {
		return err
	}
	s.saved.Store(new(s.rulesOf(users, password)))
	if u := s.Users.Default().User(); password != "" && u.Enabled() && (u.NoPass() || !u.Accepts([]byte(password))) {
		s.log.Warning("The directive 'requirepass' has no effect: the ACL rules of the default user replace it. Check them with ACL GETUSER default")
	}
	return nil
}

// loadACLFile replaces all users, or none if the file is broken.
func (s *Store) loadACLFile() error {
	s.fileMu.Lock()
	defer s.fileMu.Unlock()
	content, err := os.ReadFile(s.file)
	if err != nil {
		return errtext.Phrase("Error loading ACLs, opening file '%s': %s", s.file, config.Reason(err))
	}
	users, err := ParseFile(s.Users.Options(), s.file, content)
	if err != nil {
		return err
	}
	for _, warning := range fileWarnings(s.file, content) {
		s.log.Warning("%s", warning)
	}
	if r, _ := filesum.CheckCompanion(s.file); r.State != filesum.Intact { // the next start must accept this edit too
		filesum.RemoveCompanion(s.file)
	}
	return s.replaceUsers(users)
}

func (s *Store) writeACLFile(text string) error {
	return filesum.WithCompanion(s.file, text, func() error { return config.ReplaceFile(s.file, text) })
}

func (s *Store) saveACLFile() error {
	s.fileMu.Lock()
	defer s.fileMu.Unlock()
	users := s.Users.LocalUsers()
	err := s.writeACLFile(FormatFile(users))
	if err == nil {
		s.Users.noteSaved(users)
		s.saved.Store(new(s.rulesOf(users, *s.requirepass.Load())))
	}
	return err
}

// userLines returns the users for CONFIG REWRITE. A node that uses only requirepass gets no
// "user" line, which would override later edits of requirepass and which older releases refuse.
func (s *Store) userLines() (lines []config.User) {
	implied := DefaultUser(s.Users.Options(), s.cfg.String("requirepass")).String()
	s.rewritten = s.Users.LocalUsers()
	for _, u := range s.rewritten {
		text := u.String()
		lines = append(lines, config.User{Name: u.Name(), Rules: strings.Split(text, " ")[2:], Implied: text == implied})
	}
	return lines
}
