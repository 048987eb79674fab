package cli

import (
	"bufio"
	"context"
	"io"
	"os"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// openTerminal returns the user's and the program's end of a new pseudoterminal.
func openTerminal(t *testing.T) (user, program *os.File) {
	user, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Skipf("no pseudoterminal: %v", err)
	}
	t.Cleanup(func() { user.Close() })
	require.NoError(t, unix.IoctlSetPointerInt(int(user.Fd()), unix.TIOCSPTLCK, 0))
	n, err := unix.IoctlGetUint32(int(user.Fd()), unix.TIOCGPTN)
	require.NoError(t, err)
	program, err = os.OpenFile("/dev/pts/"+strconv.Itoa(int(n)), os.O_RDWR|unix.O_NOCTTY, 0)
	require.NoError(t, err)
	t.Cleanup(func() { program.Close() })
	return user, program
}

func TestAskpassDoesNotEcho(t *testing.T) {
	for name, interrupted := range map[string]bool{"entered": false, "interrupted": true} {
		t.Run(name, func(t *testing.T) {
			m := newMockCluster(t)
			user, program := openTerminal(t)
			before, err := unix.IoctlGetTermios(int(program.Fd()), getTermios)
			require.NoError(t, err)
			ctx, interrupt := context.WithCancel(t.Context())
			defer interrupt()
			status := make(chan int, 1)
			go func() {
				std := Streams{In: program, Out: io.Discard, Err: program, Getenv: func(string) string { return "" }}
				status <- Run(ctx, []string{"call", "--askpass", m.addrs[0], "PING"}, std)
			}()
			shown := bufio.NewReader(user)
			prompt, err := shown.ReadString(' ')
			require.NoError(t, err)
			require.Equal(t, "Password: ", prompt)
			if interrupted {
				interrupt()
				require.Equal(t, exitUsage, <-status)
			} else {
				_, err = user.WriteString("hunter2\n")
				require.NoError(t, err)
				echo, err := shown.ReadString('\n')
				require.NoError(t, err)
				require.Equal(t, "\r\n", echo)
				require.Equal(t, exitOK, <-status)
			}
			after, err := unix.IoctlGetTermios(int(program.Fd()), getTermios)
			require.NoError(t, err)
			require.Equal(t, before, after)
		})
	}
}
