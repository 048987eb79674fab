package cli

import (
	"bufio"
	"context"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

func TestWatchRestoresTerminal(t *testing.T) {
	for name, key := range map[string]string{"q": "xq", "Ctrl-C": "\x03", "signal": "", "count": ""} {
		t.Run(name, func(t *testing.T) {
			m := newMockCluster(t)
			user, program := openTerminal(t)
			before, err := unix.IoctlGetTermios(int(program.Fd()), getTermios)
			require.NoError(t, err)
			ctx, interrupt := context.WithCancel(t.Context())
			defer interrupt()
			args := []string{"watch", m.addrs[0]}
			if name == "count" {
				args = append(args, "--count", "1")
			}
			status := make(chan int, 1)
			go func() {
				status <- Run(ctx, args, Streams{In: program, Out: program, Err: io.Discard, Getenv: func(string) string { return "" }})
			}()
			shown := bufio.NewReader(user)
			await := func(want string) {
				for text := ""; !strings.HasSuffix(text, want); {
					b, err := shown.ReadByte()
					require.NoError(t, err)
					text += string(b)
				}
			}
			await(enterScreen)
			_, err = user.WriteString(key)
			require.NoError(t, err)
			if name == "signal" {
				interrupt()
			}
			await(leaveScreen)
			require.Equal(t, exitOK, <-status)
			after, err := unix.IoctlGetTermios(int(program.Fd()), getTermios)
			require.NoError(t, err)
			require.Equal(t, before, after)
		})
	}
}
