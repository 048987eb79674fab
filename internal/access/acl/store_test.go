package acl

import (
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/config"
	"clusternode/internal/command/core"
	"clusternode/internal/command/families"
	"clusternode/internal/redislog"
	"clusternode/resp"
)

// testStore runs ACL subcommands and counts the requests to disconnect clients.
type testStore struct {
	Store
	table   *core.Table
	revoked int
}

func (s *testStore) Resolve(args [][]byte) *core.Spec {
	spec, _ := s.table.Resolve(args)
	return spec
}

func (s *testStore) DisconnectRevoked(*core.Ctx) { s.revoked++ }

func openStore(t testing.TB, directives ...string) *testStore {
	cfg, s := config.New(), new(testStore)
	_, err := cfg.Load(directives, nil)
	require.NoError(t, err)
	s.table = core.NewTable(s.Handlers(s), families.All()...)
	require.NoError(t, s.Open(cfg, redislog.New(redislog.Options{Out: io.Discard}), s.table))
	return s
}

func (s *testStore) do(line string) string {
	_, args := parse(line)
	x := &core.Ctx{C: new(core.Client), Args: args, W: new(resp.Writer)}
	s.Resolve(args).Handler(x)
	return string(x.W.Buf)
}

func TestStoreSavesAndLoadsFile(t *testing.T) {
	file := filepath.Join(t.TempDir(), "users.acl")
	require.NoError(t, os.WriteFile(file, nil, 0o600))
	s := openStore(t, "--aclfile", file)
	require.Equal(t, "+OK\r\n", s.do("acl setuser alice on >secret +get ~a:*"))
	require.Equal(t, "+OK\r\n", s.do("acl save"))
	require.Equal(t, ":1\r\n", s.do("acl deluser alice"))
	require.Equal(t, "+OK\r\n", s.do("acl load"))
	require.Equal(t, 3, s.revoked)

	require.NoError(t, os.WriteFile(file, []byte("user bob on\nuser carol nonsense\n"), 0o600))
	require.Contains(t, s.do("acl load"), "-ERR")
	require.Equal(t, 3, s.revoked)
	require.Nil(t, s.Users.Find("bob"))
	require.Equal(t, "+OK\r\n", s.do("acl dryrun alice get a:1"))
	require.Contains(t, s.do("acl dryrun alice get b"), "no permissions")
}

func TestStoreDefersRequirepass(t *testing.T) {
	s := openStore(t, "--requirepass", "old")
	accepts := func(password string) bool { return s.Users.Authenticate("default", []byte(password)) != nil }
	pairs := []config.Pair{{Name: "requirepass", Value: "new"}}
	done := s.DeferRequirepass(pairs)
	require.NoError(t, s.cfg.Set(pairs, true))
	require.True(t, accepts("old"))
	require.False(t, accepts("new"))
	done()
	require.False(t, accepts("old"))
	require.True(t, accepts("new"))
}
