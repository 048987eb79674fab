package acl

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func (s *testStore) share(t *testing.T, name, rules string, missedChanges bool) *Account {
	u, err := s.Users.ParseLine(name, "user "+name+" "+rules)
	require.NoError(t, err)
	s.Users.Share(u, missedChanges)
	return s.Users.Find(name)
}

func writeFile(t *testing.T, content string) string {
	path := filepath.Join(t.TempDir(), "file")
	require.NoError(t, os.WriteFile(path, []byte(content), 0o600))
	return path
}

func readFile(t *testing.T, path string) string {
	content, err := os.ReadFile(path)
	require.NoError(t, err)
	return string(content)
}

func TestSharedUsersStayOutOfTheACLFile(t *testing.T) {
	file := writeFile(t, "user filed on\n")
	s := openStore(t, "--aclfile", file)
	shared := s.share(t, "app", "on >a", false)
	s.do("acl setuser temp on")
	origins := func() []Origin {
		return []Origin{s.Users.Origin("filed"), s.Users.Origin("app"), s.Users.Origin("temp")}
	}
	require.Equal(t, []Origin{File, Shared, Runtime}, origins())
	require.Equal(t, "+OK\r\n", s.do("acl save"))
	require.Equal(t, []Origin{File, Shared, File}, origins())
	require.NotContains(t, readFile(t, file), "app")
	require.Equal(t, "+OK\r\n", s.do("acl load"))
	require.Same(t, shared, s.Users.Authenticate("app", []byte("a")))
	require.Contains(t, s.do("acl setuser app off"), "shared")
	require.Contains(t, s.do("acl deluser temp app"), "shared")

	s.Users.Reserve(func(name string) bool { return name == "gone" })
	for _, name := range []string{"app", "gone"} {
		require.NoError(t, os.WriteFile(file, []byte("user "+name+" on nopass\n"), 0o600))
		require.Contains(t, s.do("acl load"), "'"+name+"' belongs to the cluster")
		require.Equal(t, []Origin{File, Shared, File}, origins())
	}
}

func TestSharedUsersStayOutOfTheConfigurationFile(t *testing.T) {
	file := writeFile(t, "user app on >old\n")
	s := openStore(t, file)
	s.share(t, "app", "on >a", false)
	s.do("acl setuser temp on")
	require.True(t, s.Users.InFile("app"))
	require.NoError(t, s.RewriteConfig())
	require.NotContains(t, readFile(t, file), "app")
	require.False(t, s.Users.InFile("app"))
	require.Equal(t, File, s.Users.Origin("temp"))
}

func TestUnconfirmedUsersDoNotLogIn(t *testing.T) {
	s := openStore(t)
	s.do("acl setuser local on >a")
	s.share(t, "app", "on >a", false)
	for _, unconfirmed := range []bool{true, false} {
		s.Users.SetUnconfirmed(unconfirmed)
		require.Equal(t, unconfirmed, s.Users.Authenticate("app", []byte("a")) == nil)
		require.Equal(t, unconfirmed, s.Users.FindActive("app") == nil)
		require.Equal(t, unconfirmed, s.Users.Unconfirmed("unknown"))
		require.False(t, s.Users.Unconfirmed("local"))
		require.NotNil(t, s.Users.Authenticate("local", []byte("a")))
	}
}

func TestShareKeepsConnectionsOfTheSameUser(t *testing.T) {
	s := openStore(t)
	s.do("acl setuser same on >a")
	s.do("acl setuser other on >revoked")
	same, other := s.Users.Find("same"), s.Users.Find("other")
	require.Same(t, same, s.share(t, "same", "on >a >b", false))
	s.share(t, "other", "on >a", false)
	require.True(t, other.User().Deleted())
	require.Same(t, same, s.share(t, "same", "on >c", false))
	s.share(t, "same", "on >d", true) // it may have been deleted and created again
	require.True(t, same.User().Deleted())
}

func TestRemoveFromACLFile(t *testing.T) {
	const content = "# user a\nuser a on\r\n user ab on\n\nuser b on"
	file := writeFile(t, content)
	s := openStore(t, "--aclfile", file)
	require.NoError(t, os.Chmod(file, 0o400))
	require.ErrorIs(t, s.RemoveFromACLFile([]string{"a"}), os.ErrPermission)
	require.Equal(t, content, readFile(t, file))
	require.NoError(t, os.Chmod(file, 0o600))
	require.NoError(t, s.RemoveFromACLFile([]string{"a", "b"}))
	require.Equal(t, "# user a\n user ab on\n\n", readFile(t, file))
	require.Equal(t, []string{"ab"}, s.Users.FileNames())
}

// A stored line means the same under either acl-pubsub-default.
func FuzzParseLine(f *testing.F) {
	f.Add("on >a ~k* %R~r &c +get (~s +set) (&*) (+select|0 &x)", true)
	f.Add("off nopass allkeys allchannels +@all -flushall ()", false)
	f.Add("%RW~* ~a) (resetchannels)", true)
	r := openStore(f).Users
	f.Fuzz(func(t *testing.T, rules string, allChannels bool) {
		r.SetAllChannels(allChannels)
		u, _ := NewUser(r.Options(), "u")
		u, err := u.WithOnce(r.Options(), func(string) bool { return false }, strings.Split(rules, " ")...)
		if err != nil {
			return
		}
		r.SetAllChannels(!allChannels)
		again, err := r.ParseLine("u", u.String())
		require.NoError(t, err)
		require.Equal(t, u.String(), again.String())
	})
}
