package listen

import (
	"bytes"
	"net"
	"os"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/config"
	"clusternode/internal/redislog"
)

func newSet(t *testing.T, directives ...string) (*Set, *bytes.Buffer) {
	cfg, out := config.New(), new(bytes.Buffer)
	_, err := cfg.Load(append([]string{"--bind", "127.0.0.1", "--port", "0"}, directives...), nil)
	require.NoError(t, err)
	s := NewSet(cfg, redislog.New(redislog.Options{Out: out}), func() bool { return false })
	t.Cleanup(s.Close)
	return s, out
}

// occupy returns a port that is in use until the listener is closed.
func occupy(t *testing.T) (net.Listener, string) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { ln.Close() })
	return ln, strconv.Itoa(ln.Addr().(*net.TCPAddr).Port)
}

func TestOpenFailures(t *testing.T) {
	s, _ := newSet(t)
	require.ErrorContains(t, s.Open(), "not listen anywhere")

	_, port := occupy(t)
	s, log := newSet(t, "--tls-port", port, "--bind", "-127.0.0.1")
	require.ErrorContains(t, s.Open(), "could not listen on 127.0.0.1:"+port, "an optional address must not hide a port in use")
	require.Contains(t, log.String(), "Failed listening on port "+port+" (tls)")
	require.Empty(t, s.All())
}

func TestUnixSocketReplacesAndRemovesItsFile(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("s", nil, 0o644))
	s, log := newSet(t, "--unixsocket", "s", "--unixsocketperm", "700")
	require.NoError(t, s.Open())
	file := s.All()[0].file
	info, err := os.Stat(file)
	require.NoError(t, err)
	require.Equal(t, os.ModeSocket|0o700, info.Mode())
	s.AnnounceReady()
	require.Contains(t, log.String(), "Ready to accept connections unix")

	t.Chdir(t.TempDir()) // as CONFIG SET dir does
	s.Close()
	require.NoFileExists(t, file)
}

func TestMoveReplacesOnlyTCPListeners(t *testing.T) {
	t.Chdir(t.TempDir())
	s, _ := newSet(t, "--unixsocket", "s")
	require.NoError(t, s.Open())
	unix := s.All()[0]
	var served *Listener
	s.cfg.HookNamed(func(changed string) error { return s.Move(changed, func(l *Listener) { served = l }) }, "port")
	setPort := func(port string) error { return s.cfg.Set([]config.Pair{{Name: "port", Value: port}}, true) }

	_, port := occupy(t)
	require.ErrorContains(t, setPort(port), errNoPort.Error())
	require.Zero(t, s.Port())

	for try := 0; served == nil; try++ { // another process may take the port first
		ln, free := occupy(t)
		ln.Close()
		err := setPort(free)
		require.Less(t, try, 10, err)
	}
	require.Equal(t, []*Listener{unix, served}, s.All())
	require.Equal(t, served.Addr().(*net.TCPAddr).Port, s.ServicePort())

	require.NoError(t, setPort("0"))
	require.Equal(t, []*Listener{unix}, s.All())
	_, err := served.Accept()
	require.ErrorIs(t, err, net.ErrClosed)
}
