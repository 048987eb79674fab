package fanout

import (
	"bufio"
	"errors"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/netx"
)

func connectionWith(input string) *connection {
	return &connection{Conn: &netx.Conn{In: bufio.NewReader(strings.NewReader(input)), Limits: replyLimits}}
}

func TestAnswerIsRefusedBeforeItIsRead(t *testing.T) {
	full := errors.New("no room")
	_, err := connectionWith(okPrefix + "400000000\r\n").readReply(func(bytes int) error {
		require.Equal(t, 400_000_000, bytes)
		return full
	})
	require.Equal(t, refusal{full}, err)
}

func FuzzReadReply(f *testing.F) {
	for _, seed := range []string{okPrefix + "3\r\nabc\r\n", okPrefix + "0\r\n\r\n", "*2\r\n+retry\r\n$1\r\nx\r\n", "-ERR\r\n"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, input string) {
		small := func(bytes int) error {
			if bytes > len(input) {
				return errors.New("too long")
			}
			return nil
		}
		admitting, plain := connectionWith(input), connectionWith(input)
		admitting.Limits.MaxBulk, plain.Limits.MaxBulk = len(input), len(input)
		got, gotErr := admitting.readReply(small)
		if want, err := plain.ReadReply(); err == nil && gotErr == nil {
			require.Equal(t, want, got)
		} else if err == nil {
			require.True(t, want.Elems[1].Null, "only a null body is refused: %v", gotErr)
		}
	})
}
