package server

import (
	"bytes"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
)

// fakeReplica follows a node by hand.
type fakeReplica struct {
	*testClient
	id     string
	offset int64 // of the last byte that it has
	rdb    []byte
}

// line reads one line, newlines that only keep the connection alive left out.
func (c *testClient) line() string {
	c.t.Helper()
	for {
		text, err := c.in.ReadString('\n')
		require.NoError(c.t, err)
		if text != "\n" {
			return strings.TrimSuffix(text, "\r\n")
		}
	}
}

// asks sends PSYNC, after it has said what it can.
func (n *testNode) asks(id string, offset int64, told ...string) *fakeReplica {
	n.t.Helper()
	r := &fakeReplica{testClient: n.dial(), id: id, offset: offset}
	for i := 0; i < len(told); i += 2 {
		require.Equal(n.t, "+OK", r.do("REPLCONF", told[i], told[i+1]))
	}
	r.send("PSYNC", id, strconv.FormatInt(offset, 10))
	return r
}

// attach makes a replica that has everything there is now.
func (n *testNode) attach(told ...string) *fakeReplica {
	n.t.Helper()
	r := n.asks("?", -1, append([]string{"capa", "eof", "capa", "psync2"}, told...)...)
	r.full()
	r.ack()
	return r
}

// full reads the answer to PSYNC and a snapshot.
func (r *fakeReplica) full() {
	r.t.Helper()
	words := strings.Fields(r.line())
	require.Len(r.t, words, 3)
	require.Equal(r.t, "+FULLRESYNC", words[0])
	r.id = words[1]
	r.offset, _ = strconv.ParseInt(words[2], 10, 64)
	r.payload()
}

// payload reads a snapshot.
func (r *fakeReplica) payload() {
	r.t.Helper()
	head := r.line()
	require.True(r.t, strings.HasPrefix(head, "$"), head)
	if mark, ok := strings.CutPrefix(head, "$EOF:"); ok {
		for !bytes.HasSuffix(r.rdb, []byte(mark)) {
			b, err := r.in.ReadByte()
			require.NoError(r.t, err)
			r.rdb = append(r.rdb, b)
		}
		r.rdb = r.rdb[:len(r.rdb)-len(mark)]
	} else {
		n, err := strconv.Atoi(head[1:])
		require.NoError(r.t, err)
		r.rdb = make([]byte, n)
		_, err = io.ReadFull(r.in, r.rdb)
		require.NoError(r.t, err)
	}
	require.Contains(r.t, []string{"REDIS", "VALKE"}, string(r.rdb[:5]))
}

func (r *fakeReplica) ack() { r.send("REPLCONF", "ACK", strconv.FormatInt(r.offset, 10)) }

// next reads a command of the stream; pings and questions for acknowledgements are
// left out, and not answered.
func (r *fakeReplica) next() string {
	r.t.Helper()
	for {
		cmd := r.command()
		if cmd != "PING" && cmd != "REPLCONF GETACK *" {
			return cmd
		}
	}
}

// command reads a command of the stream.
func (r *fakeReplica) command() string {
	r.t.Helper()
	var words []string
	head := r.line()
	require.Equal(r.t, "*", head[:1], head)
	n, err := strconv.Atoi(head[1:])
	require.NoError(r.t, err)
	r.offset += int64(len(head) + 2)
	for range n {
		size := r.line()
		length, err := strconv.Atoi(size[1:])
		require.NoError(r.t, err)
		word := make([]byte, length+2)
		_, err = io.ReadFull(r.in, word)
		require.NoError(r.t, err)
		words = append(words, string(word[:length]))
		r.offset += int64(len(size) + 2 + len(word))
	}
	return strings.Join(words, " ")
}

// info is a field of INFO.
func (n *testNode) info(section, field string) string {
	n.t.Helper()
	c := n.dial()
	defer c.nc.Close()
	text := c.do("INFO", section)
	for _, line := range strings.Split(text, `\r\n`) {
		if value, ok := strings.CutPrefix(line, field+":"); ok {
			return value
		}
	}
	return ""
}

// online waits until so many replicas get the stream.
func (n *testNode) online(count int) {
	n.t.Helper()
	poll.Until(n.t, func() bool {
		online := 0
		for _, r := range n.s.repl.primary.Replicas() {
			if r.Status().Online {
				online++
			}
		}
		return online == count
	}, "replicas are online")
}

// quiet reports that nothing comes for a moment.
func (c *testClient) quiet() bool {
	defer func(wait time.Duration) { c.nc.Wait = wait }(c.nc.Wait)
	c.nc.Wait = 20 * time.Millisecond
	_, err := c.in.Peek(1)
	return err != nil
}
