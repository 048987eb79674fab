package netx

import (
	"context"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestExchangeKeepsTheConnectionOnlyAfterSuccess(t *testing.T) {
	for _, c := range []struct {
		reply        string
		fails, stays bool
	}{
		{reply: "+OK\r\n", stays: true},
		{reply: "-WRONGPASS\r\n"},
		{reply: "$5\r\nab", fails: true},
		{reply: "?\r\n", fails: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			near, far := net.Pipe()
			defer near.Close()
			go func() {
				_, _ = NewConn(far).ReadReply() // Exchange reports a failure
				_, _ = io.WriteString(far, c.reply)
			}()
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			_, err := NewConn(near).Exchange(ctx, AppendCommand(nil, "PING"))
			require.Equal(t, c.fails, err != nil, c.reply)
			require.Equal(t, c.stays, near.SetDeadline(time.Time{}) == nil, c.reply)
		})
	}
}

func TestLogin(t *testing.T) {
	require.Empty(t, Login{User: "u"}.Commands())
	require.Equal(t, [][]string{{"AUTH", "p"}}, Login{Password: "p"}.Commands())
	require.Equal(t, [][]string{{"AUTH", "u", "p"}}, Login{"u", "p"}.Commands())
	require.Equal(t, []string{"AUTH", "default", "p"}, Login{Password: "p"}.Auth())
}

func TestBackoff(t *testing.T) {
	for attempt, seconds := range map[int]time.Duration{0: 1, 1: 2, 5: 32, 6: 60, 40: 60, 1000: 60} {
		require.Equal(t, seconds*time.Second, Backoff(attempt, time.Second, time.Minute))
	}
}
