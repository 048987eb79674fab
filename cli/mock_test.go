package cli

import (
	"bufio"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/resp"
)

// disconnect is the reply that makes a mock node close the connection.
const disconnect = "disconnect"

// mockCluster is two primaries, a replica of the first and an empty node outside the cluster. The second primary has
// one slot. The nodes accept commands without changing state.
type mockCluster struct {
	addrs []string
	dump  []byte

	mu           sync.Mutex
	override     func(command string) string
	replicaFlags string // follows "slave" in CLUSTER NODES
}

func newMockCluster(t *testing.T) *mockCluster {
	dump, err := os.ReadFile("../testdata/rdb/redis7.rdb")
	require.NoError(t, err)
	m := &mockCluster{dump: dump}
	var listeners []net.Listener
	for range 4 {
		ln, err := net.Listen("tcp", "127.0.0.1:0")
		require.NoError(t, err)
		t.Cleanup(func() { ln.Close() })
		listeners, m.addrs = append(listeners, ln), append(m.addrs, ln.Addr().String())
	}
	for i, ln := range listeners {
		go func() {
			for nc, err := ln.Accept(); err == nil; nc, err = ln.Accept() {
				go m.serve(i, nc)
			}
		}()
	}
	return m
}

// intercept lets f choose the replies, one at a time. It returns "" for the usual reply.
func (m *mockCluster) intercept(f func(command string) string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.override = f
}

func (m *mockCluster) serve(self int, nc net.Conn) {
	defer nc.Close()
	in, out := bufio.NewReader(nc), bufio.NewWriter(nc)
	for {
		request, err := resp.ReadValue(in, resp.DefaultReplyLimits)
		if err != nil {
			return
		}
		if len(request.Elems) == 0 {
			continue
		}
		command := request.Elems[0].Str
		if command == "CLUSTER" || command == "INFO" && len(request.Elems) == 2 && slices.Contains([]string{"server", "health"}, request.Elems[1].Str) {
			command += " " + request.Elems[1].Str
		}
		if command == "CLUSTER EVENTS" && len(request.Elems) == 3 {
			command += " " + request.Elems[2].Str
		}
		reply := m.reply(self, command)
		if reply == disconnect {
			out.Flush()
			return
		}
		out.WriteString(reply)
		if in.Buffered() == 0 && out.Flush() != nil {
			return
		}
	}
}

func bulk(text string) string { return fmt.Sprintf("$%d\r\n%s\r\n", len(text), text) }

func (m *mockCluster) reply(self int, command string) string {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.override != nil {
		if reply := m.override(command); reply != "" {
			return reply
		}
	}
	switch command {
	case "CLUSTER NODES":
		return bulk(m.nodes(self))
	case "INFO", "INFO server", "INFO health", "CLUSTER INFO":
		return bulk("cluster_state:ok\r\nmaster_link_status:up\r\n")
	case "DBSIZE", "CLUSTER COUNTKEYSINSLOT":
		return ":0\r\n"
	case "SCAN":
		return "*2\r\n" + bulk("0") + "*1\r\n" + bulk("key")
	case "PSYNC":
		return fmt.Sprintf("+FULLRESYNC %040d 0\r\n$%d\r\n%s", 1, len(m.dump), m.dump)
	}
	return "+OK\r\n"
}

func (m *mockCluster) nodes(self int) string {
	const outside = 3
	var b strings.Builder
	for i, owned := range []string{"1-16383", "0", "", ""} {
		flags := "master -"
		if i == 2 {
			flags = fmt.Sprintf("slave%s %040d", m.replicaFlags, 0)
		}
		if i == self {
			flags = "myself," + flags
		}
		if (i == outside) == (self == outside) {
			fmt.Fprintf(&b, "%040d %s@1 %s 0 0 %d connected %s\n", i, m.addrs[i], flags, i, owned)
		}
	}
	return b.String()
}
