package server

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/snapshot"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

// TestWhatIsServedMeanwhile looks at a node that has half of a payload.
func TestWhatIsServedMeanwhile(t *testing.T) {
	t.Parallel()
	const loading = "-LOADING Redis is loading the dataset in memory"
	for _, c := range []struct {
		mode, id string
		info     []string
		get      string
	}{
		// The file is not whole, and nothing is loaded.
		{"disabled", fakeID, []string{"loading:0", "master_sync_in_progress:1", "master_link_status:down"}, `$"1"`},
		// The same history: an older state of it is better than nothing.
		{"swapdb", fakeID, []string{"async_loading:1", "master_sync_in_progress:1"}, `$"1"`},
		{"swapdb", strings.Repeat("a", 40), []string{"loading:1"}, loading},
	} {
		t.Run(c.mode+" "+c.id[:1], func(t *testing.T) {
			n := startNode(t, false, "--repl-diskless-load", c.mode)
			p := newFakePrimary(t)
			client := n.follow(p)
			l := p.accept()
			l.handshake()
			l.full(10, dumpOf(t, "a", "1"))
			l.ack(10)
			l.nc.Close()

			l = p.accept()
			l.handshake()
			file := dumpOf(t, "a", "2", "b", strings.Repeat("x", 100))
			l.send(fmt.Sprintf("+FULLRESYNC %s 20\r\n$%d\r\n%s", c.id, len(file), file[:len(file)-30]))
			poll.Until(t, func() bool { return n.s.repl.link.Stats().SyncRead == int64(len(file)-30) }, "half of it is there")
			info := client.do("INFO", "everything")
			for _, line := range c.info {
				require.Contains(t, info, line+`\r\n`)
			}
			require.Equal(t, c.get, client.do("GET", "a"))
			if c.get == `$"1"` && c.mode == "swapdb" {
				require.Equal(t, loading, client.do("REPLICAOF", "NO", "ONE"), "it is not for a node whose data will be replaced in a moment")
			}
			l.send(string(file[len(file)-30:]))
			l.ack(20)
			require.Equal(t, `$"2"`, client.do("GET", "a"))
			require.Equal(t, c.id, n.s.repl.Identity().ID)
		})
	}
}

// TestFirstData: a node without data loads what comes at once. Until it is whole the node
// is as it was, and can be told to follow nobody.
func TestFirstData(t *testing.T) {
	n := startNode(t, false)
	p := newFakePrimary(t)
	client := n.follow(p)
	file := dumpOf(t, "a", "1", "b", strings.Repeat("x", 100))
	half := func() *fakeLink {
		l := p.accept()
		l.handshake()
		l.send(fmt.Sprintf("+FULLRESYNC %s 20\r\n$%d\r\n%s", fakeID, len(file), file[:len(file)-30]))
		poll.Until(t, func() bool { return n.s.repl.link.Stats().SyncRead == int64(len(file)-30) }, "half of it is there")
		info := client.do("INFO", "everything")
		for _, line := range []string{"loading:0", "master_sync_in_progress:1"} {
			require.Contains(t, info, line+`\r\n`)
		}
		require.Equal(t, "(null $)", client.do("GET", "a"))
		return l
	}
	temp, dump := filepath.Join(n.dir(), snapshot.SyncName(os.Getpid())), filepath.Join(n.dir(), "dump.rdb")
	half().nc.Close()
	half()
	require.FileExists(t, temp)
	require.Equal(t, "+OK", client.do("REPLICAOF", "NO", "ONE"))
	poll.Until(t, func() bool { _, err := os.Stat(temp); return err != nil }, "the unfinished file is gone")
	require.NoFileExists(t, dump)
	require.Equal(t, int64(0), n.s.ksKeys())

	n.follow(p)
	l := half()
	l.send(string(file[len(file)-30:]))
	l.ack(20)
	require.Equal(t, `$"1"`, client.do("GET", "a"))
	kept, err := os.ReadFile(dump)
	require.NoError(t, err)
	require.Equal(t, file, kept)
	require.NoFileExists(t, temp)
}

// TestFailedSwapKeepsHistory: after a load beside the data has failed, that still
// fits to its history.
func TestFailedSwapKeepsHistory(t *testing.T) {
	n := startNode(t, false, "--repl-diskless-load", "swapdb")
	p := newFakePrimary(t)
	n.follow(p)
	l := p.accept()
	l.handshake()
	l.full(10, dumpOf(t, "a", "1"))
	l.ack(10)
	l.nc.Close()
	l = p.accept()
	l.handshake()
	file := dumpOf(t, "a", "2")
	l.full(20, file[:len(file)/2])
	l.nc.Close()
	l = p.accept()
	require.Equal(t, "PSYNC "+fakeID+" 11", l.handshake())
	l.send("+CONTINUE\r\n")
	l.ack(10)
	require.Equal(t, `$"1"`, n.dial().do("GET", "a"))
}

// TestOldServer follows one that knows neither PSYNC nor REPLCONF.
func TestOldServer(t *testing.T) {
	n := startNode(t, false)
	p := newFakePrimary(t)
	c := n.follow(p)
	l := p.accept()
	for {
		word := l.command()
		if strings.HasPrefix(word, "PSYNC") {
			l.send("-ERR unknown command 'PSYNC'\r\n")
			break
		}
		l.send(map[bool]string{true: "+PONG\r\n", false: "-ERR unknown command\r\n"}[word == "PING"])
	}
	line, err := l.in.ReadString('\n')
	require.NoError(t, err)
	require.Equal(t, "SYNC\r\n", line)
	file := dumpOf(t, "a", "1")
	l.send(fmt.Sprintf("\n\n$%d\r\n%s", len(file), file) + encode("SET", "b", "1"))
	poll.Equal(t, `$"1"`, func() string { return c.do("GET", "b") }, "the stream flows")
	require.Equal(t, `$"1"`, c.do("GET", "a"))
}

// TestPayloadWithMark receives a payload whose end is a mark.
func TestPayloadWithMark(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, mode := range loadModes {
		t.Run(mode, func(t *testing.T) {
			n := startNode(t, false, "--repl-diskless-load", mode)
			p := newFakePrimary(t)
			c := n.follow(p)
			l := p.accept()
			l.handshake()
			mark := "0" + strings.Repeat("M", 39) // must not overlap itself: the checksum may end with any byte
			l.send("+FULLRESYNC " + fakeID + " 7\r\n$EOF:" + mark + "\r\n" + string(dumpOf(t, "a", "1")) + mark + encode("SET", "b", "1"))
			l.ack(7 + int64(len(encode("SET", "b", "1"))))
			require.Equal(t, `*[$"1" $"1"]`, c.do("MGET", "a", "b"))
		})
	}
}
