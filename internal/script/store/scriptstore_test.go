package store

import (
	"fmt"
	"io"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/command/core"
	"clusternode/internal/redislog"
	"clusternode/internal/script"
	"clusternode/internal/tenant"
	"clusternode/resp"
)

// session runs subcommands as one client.
type session struct {
	*Libraries
	cache  script.Cache
	client core.Client
	stats  core.Stats
	frozen bool // the guard refuses changes
}

func newSession() *session {
	return &session{Libraries: NewLibraries(redislog.New(redislog.Options{Out: io.Discard}))}
}

func (s *session) guard(change core.Handler) core.Handler {
	if s.frozen {
		return func(x *core.Ctx) { x.W.Error("ERR frozen") }
	}
	return change
}

func (s *session) do(args ...string) string {
	x := &core.Ctx{W: new(resp.Writer), C: &s.client, Stats: &s.stats}
	for _, a := range args {
		x.Args = append(x.Args, []byte(a))
	}
	Handlers(NewTenants(new(tenant.Registry), NewReplicator(&s.cache, nil)), s.Libraries, s.guard)[args[0]+"|"+args[1]](x)
	return string(x.W.Buf)
}

func library(name, function string) string {
	return fmt.Sprintf("#!lua name=%s\nredis.register_function('%s', function() return 1 end)", name, function)
}

// loadAsPrimary is exempt from the short time limit, which a busy machine could exceed.
func (s *session) loadAsPrimary(code string) string {
	s.client.Flags = core.ClientPrimary
	defer func() { s.client.Flags = 0 }()
	return s.do("function", "load", code)
}

func TestRefusedChangesKeepLibraries(t *testing.T) {
	s := newSession()
	require.Equal(t, "$1\r\na\r\n", s.loadAsPrimary(library("a", "f")))
	before := s.Load()
	require.Contains(t, s.do("function", "load", library("a", "g")), "already exists")
	require.Contains(t, s.do("function", "load", library("b", "f")), "-ERR")
	require.Contains(t, s.do("function", "delete", "b"), "not found")
	s.frozen = true
	for _, change := range []string{"load", "delete", "flush", "restore"} {
		require.Equal(t, "-ERR frozen\r\n", s.do("function", change, "a"))
	}
	require.Same(t, before, s.Load())
	require.EqualValues(t, 1, s.stats.Dirty)
	require.Contains(t, s.do("function", "list"), "library_name")
}

func TestBrokenLibraryFromPrimaryKeepsItsCode(t *testing.T) {
	s, code := newSession(), "#!lua name=a\nnot Lua"
	require.Contains(t, s.do("function", "load", code), "-ERR")
	require.Equal(t, "$1\r\na\r\n", s.loadAsPrimary(code))
	require.Contains(t, s.do("function", "list", "withcode"), code)
}

func TestDropKeepsLibrariesLoadedSince(t *testing.T) {
	s := newSession()
	s.loadAsPrimary(library("a", "f"))
	s.loadAsPrimary(library("b", "g"))
	old := s.Load()
	s.loadAsPrimary(library("b", "h"))
	var e core.Effects
	s.Drop(old, &e)
	require.True(t, e.Any())
	require.Nil(t, s.Load().Function([]byte("f")))
	require.NotNil(t, s.Load().Function([]byte("h")))
}

func TestScriptCache(t *testing.T) {
	const sha = "e0e1f9fabfc9d4800c877a703b823ac0578ff8db"
	s := newSession()
	require.Contains(t, s.do("script", "load", "return 1"), sha)
	require.Equal(t, "*1\r\n:1\r\n", s.do("script", "exists", sha))
	require.Equal(t, "+OK\r\n", s.do("script", "flush"))
	require.Equal(t, "*1\r\n:0\r\n", s.do("script", "exists", sha))
}
