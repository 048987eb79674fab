package web

import (
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"maps"
	"mime"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"
)

// login is a viewer's credentials. The password is kept, because every polled node checks it.
type login struct {
	User     string `json:"user"`
	Password string `json:"password"`
}

const defaultUser = "default"

// anonymous is the viewer of a node without passwords.
var anonymous = login{User: defaultUser}

const maxLoginBytes = 64 << 10

type sessionReply struct {
	User      string `json:"user"`
	Anonymous bool   `json:"anonymous"`
	Token     string `json:"token,omitempty"`
}

const errNotJSON = "Content-Type must be application/json"

// sendsJSON reports whether a request has a type that a form on another site cannot send.
func sendsJSON(req *http.Request) bool {
	kind, _, _ := mime.ParseMediaType(req.Header.Get("Content-Type"))
	return kind == "application/json"
}

func (a *api) logIn(w http.ResponseWriter, req *http.Request) {
	if !sendsJSON(req) {
		writeError(w, http.StatusUnsupportedMediaType, errNotJSON)
		return
	}
	var who login
	if err := json.NewDecoder(http.MaxBytesReader(w, req.Body, maxLoginBytes)).Decode(&who); err != nil {
		writeError(w, http.StatusBadRequest, `the body must be {"user": "...", "password": "..."}, of at most 64 KiB`)
		return
	}
	if who.User = cmp.Or(who.User, defaultUser); !a.host.Authenticate(who.User, who.Password) {
		refuse(w, errWrongPassword)
		return
	}
	writeBody(w, http.StatusOK, encode(sessionReply{User: who.User, Token: a.sessions.open(who, time.Now())}))
}

func (a *api) logOut(w http.ResponseWriter, req *http.Request) {
	token, _ := bearerToken(req)
	if who, last := a.sessions.end(token); last {
		a.feeds.end(who)
	}
	w.WriteHeader(http.StatusNoContent)
}

func serveSession(w http.ResponseWriter, req *http.Request, who login) {
	writeBody(w, http.StatusOK, encode(sessionReply{User: who.User, Anonymous: req.Header.Get("Authorization") == ""}))
}

const (
	errWrongPassword = "The user name or password is wrong, or the user is disabled."
	errNoLogin       = "Log in with an ACL user."
	errSessionOver   = "The session has ended. Log in again."
)

// authenticated checks the viewer's credentials in every request, so that a change of the user takes effect at once.
func (a *api) authenticated(next func(http.ResponseWriter, *http.Request, login)) http.HandlerFunc {
	return func(w http.ResponseWriter, req *http.Request) {
		if who, why := a.identify(req); why != "" {
			a.feeds.end(who)
			refuse(w, why)
		} else {
			next(w, req, who)
		}
	}
}

// identify returns the credentials that a request stands for, and why they are refused or "".
func (a *api) identify(req *http.Request) (who login, why string) {
	if token, ok := bearerToken(req); ok {
		if who, ok = a.sessions.find(token, time.Now()); !ok || !a.host.Authenticate(who.User, who.Password) {
			a.sessions.end(token)
			return who, errSessionOver
		}
		return who, ""
	}
	if user, password, ok := req.BasicAuth(); ok {
		if who = (login{cmp.Or(user, defaultUser), password}); !a.host.Authenticate(who.User, who.Password) {
			return who, errWrongPassword
		}
		return who, ""
	}
	switch {
	case req.Header.Get("Authorization") != "":
		return login{}, errNoLogin
	case a.host.PasswordRequired():
		return anonymous, errNoLogin
	}
	return anonymous, ""
}

func bearerToken(req *http.Request) (string, bool) {
	scheme, token, _ := strings.Cut(req.Header.Get("Authorization"), " ")
	return token, strings.EqualFold(scheme, "Bearer")
}

func refuse(w http.ResponseWriter, why string) {
	w.Header().Set("WWW-Authenticate", "Bearer") // with Basic, a browser would show its own dialog
	writeError(w, http.StatusUnauthorized, why)
}

const (
	sessionIdle = 12 * time.Hour
	// maxSessions is per user, so that no user can end the sessions of another.
	maxSessions = 256
)

// sessions maps tokens to logins. Tokens are hashed, so that the time of a lookup says nothing about them.
type sessions struct {
	mu      sync.Mutex
	byToken map[[sha256.Size]byte]*session
}

type session struct {
	who  login
	used time.Time
}

func (s *sessions) open(who login, now time.Time) (token string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byToken == nil {
		s.byToken = map[[sha256.Size]byte]*session{}
	}
	maps.DeleteFunc(s.byToken, func(_ [sha256.Size]byte, o *session) bool { return now.Sub(o.used) > sessionIdle })
	own := slices.DeleteFunc(slices.Collect(maps.Keys(s.byToken)), func(key [sha256.Size]byte) bool { return s.byToken[key].who.User != who.User })
	if len(own) >= maxSessions {
		delete(s.byToken, slices.MinFunc(own, func(a, b [sha256.Size]byte) int { return s.byToken[a].used.Compare(s.byToken[b].used) }))
	}
	token = rand.Text()
	s.byToken[sha256.Sum256([]byte(token))] = &session{who, now}
	return token
}

func (s *sessions) find(token string, now time.Time) (login, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	found := s.byToken[sha256.Sum256([]byte(token))]
	if found == nil || now.Sub(found.used) > sessionIdle {
		return login{}, false
	}
	found.used = now
	return found.who, true
}

// end ends a session, and reports whether it was the last one of its login.
func (s *sessions) end(token string) (who login, last bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	key := sha256.Sum256([]byte(token))
	ended := s.byToken[key]
	if ended == nil {
		return login{}, false
	}
	delete(s.byToken, key)
	return ended.who, !slices.ContainsFunc(slices.Collect(maps.Values(s.byToken)), func(o *session) bool { return o.who == ended.who })
}
