//go:build oracle

package scenarios

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

// wire is a connection on which a story types bytes and reads what comes.
type wire struct {
	t *testing.T
	net.Conn
	r *bufio.Reader
}

func newWire(t *testing.T, n *node) *wire {
	nc, err := net.Dial("tcp", n.Addr)
	require.NoError(t, err)
	t.Cleanup(func() { _ = nc.Close() })
	conn := &testserver.Patient{Conn: nc, Wait: patience}
	return &wire{t, conn, bufio.NewReader(conn)}
}

func (w *wire) types(text string) {
	_, err := io.WriteString(w, text)
	require.NoError(w.t, err)
}

// line is the next line that is not one of the newlines by which a primary shows that it lives.
func (w *wire) line() string {
	for {
		text, err := w.r.ReadString('\n')
		require.NoError(w.t, err)
		if text = strings.TrimRight(text, "\r\n"); text != "" {
			return text
		}
	}
}

// snapshot reads an RDB, framed by its length or by a mark of 40 bytes at its end.
func (w *wire) snapshot() []byte {
	head := w.line()
	if mark, ok := strings.CutPrefix(head, "$EOF:"); ok {
		var data []byte
		for !bytes.HasSuffix(data, []byte(mark)) {
			b, err := w.r.ReadByte()
			require.NoError(w.t, err)
			data = append(data, b)
		}
		return data[:len(data)-len(mark)]
	}
	size, err := strconv.Atoi(strings.TrimPrefix(head, "$"))
	require.NoError(w.t, err, head)
	data := make([]byte, size)
	_, err = io.ReadFull(w.r, data)
	require.NoError(w.t, err)
	return data
}

// command reads the next command of the stream that is neither PING nor SELECT.
func (w *wire) command() string {
	for {
		count, err := strconv.Atoi(strings.TrimPrefix(w.line(), "*"))
		require.NoError(w.t, err)
		var args []string
		for range count {
			size, err := strconv.Atoi(strings.TrimPrefix(w.line(), "$"))
			require.NoError(w.t, err)
			arg := make([]byte, size+2)
			_, err = io.ReadFull(w.r, arg)
			require.NoError(w.t, err)
			args = append(args, string(arg[:size]))
		}
		switch strings.ToUpper(args[0]) {
		case "PING", "SELECT":
			continue
		case "REPLCONF":
			require.Equal(w.t, "GETACK", strings.ToUpper(args[1]))
			continue
		}
		return strings.Join(args, " ")
	}
}

// TestSyncByHand types SYNC, as one does with telnet, and gets the RDB and then the stream; then PSYNC in two ways.
func TestSyncByHand(t *testing.T) {
	t.Parallel()
	for _, diskless := range []string{"yes", "no"} {
		t.Run("diskless "+diskless, func(t *testing.T) {
			forServers(t, func(t *testing.T, bin testserver.Binary) {
				primary := start(t, bin, "--repl-diskless-sync", diskless)
				fill(t, primary, mixed{keys: 500})
				for _, hello := range []string{"SYNC", "PSYNC ? -1", "REPLCONF capa eof capa psync2"} {
					want := primary.digest()
					w := newWire(t, primary)
					w.types(hello + "\r\n")
					if strings.HasPrefix(hello, "REPLCONF") {
						require.Equal(t, "+OK", w.line())
						w.types("PSYNC ? -1\r\n")
					}
					if hello != "SYNC" {
						require.Regexp(t, fmt.Sprintf(`^\+FULLRESYNC %s \d+$`, primary.info("master_replid")), w.line())
					}
					data := w.snapshot()
					require.Equal(t, want, digestOf(t, bin, data))
					w.types("REPLCONF ACK 0\r\n")
					primary.do("SET", "after", hello)
					require.Equal(t, "SET after "+hello, w.command())
					_ = w.Close()
				}
			})
		})
	}
}

// digestOf loads an RDB into a server of its own.
func digestOf(t *testing.T, bin testserver.Binary, data []byte) string {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "dump.rdb"), data, 0o644))
	// Following nobody who answers, it keeps keys whose time has passed.
	s := testserver.Start(t, bin, testserver.Options{Dir: dir, Args: append([]string{"--replicaof", "127.0.0.1 1"}, directives...)})
	n := &node{t: t, Server: s}
	n.await("loading", "0")
	digest := n.digest()
	s.Kill()
	return digest
}
