package netx

import (
	"net"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestDial(t *testing.T) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer ln.Close()
	for source, want := range map[string]string{"127.0.0.2": "127.0.0.2", "::1": "127.0.0.1"} {
		d := Dialer{Source: &net.TCPAddr{IP: net.ParseIP(source)}}
		conn, err := d.Dial(t.Context(), ln.Addr().String())
		require.NoError(t, err)
		require.Equal(t, want, conn.LocalAddr().(*net.TCPAddr).IP.String())
		require.NoError(t, conn.Close())

		d.Control = func(string, string, syscall.RawConn) error { return syscall.EHOSTUNREACH }
		_, err = d.Dial(t.Context(), ln.Addr().String())
		require.ErrorIs(t, err, syscall.EHOSTUNREACH)
	}
}
