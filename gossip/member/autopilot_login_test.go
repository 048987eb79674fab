package member

import (
	"context"
	"io"
	"net"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/netx"
)

// dialEcho reaches nodes that reply with their address.
func dialEcho(_ context.Context, addr string, _ bool) (net.Conn, error) {
	if addr == "down" {
		return nil, io.EOF
	}
	ours, theirs := net.Pipe()
	go func() {
		defer theirs.Close()
		_, _ = theirs.Read(make([]byte, 100))
		_, _ = io.WriteString(theirs, addr+"\r\n")
	}()
	return ours, nil
}

func TestAnOutdatedPasswordKeepsANodeOut(t *testing.T) {
	c := loginCheck{dial: dialEcho}
	refused := func(password, replies string) bool {
		return c.ask(t.Context(), strings.Fields(replies), false, netx.Login{Password: password})
	}
	require.False(t, refused("old", "down -ERR"))
	require.True(t, refused("old", "-WRONGPASS +OK -WRONGPASS down"))
	require.True(t, refused("old", "down down"), "an outage does not let it in")
	require.False(t, refused("new", "+OK -WRONGPASS +OK"))
}
