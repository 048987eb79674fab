package transfer

import (
	"bufio"
	"io"
	"net"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/config"
	"clusternode/internal/netx"
	"clusternode/keyspace"
	"clusternode/replication/replstate"
	"clusternode/resp"
	"clusternode/slots"
)

// The target of these senders reads everything, and confirms only the marks that are put in synced.
func TestFlowControl(t *testing.T) {
	for _, c := range []struct {
		name                      string
		streams, busy, targetBusy bool
		marks, waiting            int // after four pieces of markBytes/2
	}{
		{"idle", true, false, false, 2, 1}, {"busy source", true, true, false, 4, 0},
		{"busy target", true, false, true, 4, 0}, {"old target", false, false, false, 4, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			near, far := net.Pipe()
			defer near.Close()
			go func() { _, _ = io.Copy(io.Discard, far) }()
			s := &Slots{host: new(testNode), timeout: replstate.NewTimeout(config.New())}
			x := &slotSender{s: s, nc: netx.NewConn(near), synced: make(chan string, 4), flow: flow{streams: c.streams}}
			x.flow.targetBusy.Store(c.targetBusy)
			for i := range 4 {
				x.synced <- strconv.Itoa(i + 1)
			}
			for range 4 {
				_, err := x.Write(make([]byte, markBytes/2))
				require.NoError(t, err)
				require.NoError(t, x.pieceEnds(c.busy))
			}
			require.Equal(t, c.marks, x.marks)
			require.Equal(t, c.waiting, x.marks-x.flow.confirmed)
		})
	}
}

func TestImportCommands(t *testing.T) {
	source, target := startPair(t)
	s := target.newSession()
	do := func(text string) string { return strings.TrimSpace(s.run(strings.Fields("CLUSTER SYNCSLOTS " + text))) }
	require.Equal(t, "+OK", do("ESTABLISH "+source.bus.View().MyID()+" job 3300 3301"))
	target.clientCommands.Store(2 * busyCommands)
	require.Equal(t, "+SYNCED 1", do("ACK 1"), "an old source compares the whole reply")
	for _, good := range []string{"", "3300 0", "3300 100 3301 99999999999"} {
		require.Equal(t, "+OK", do("SIZES "+good), good)
	}
	for _, bad := range []string{"3300", "3302 1", "16384 1", "-1 1", "3300 -1", "x 1", "3300 x"} {
		require.Equal(t, "-ERR syntax error", do("SIZES "+bad), bad)
	}

	require.Equal(t, "+SYNCED 1 BUSY", do("ACK 1"))
	target.clientCommands.Store(0)

	cursor, _ := target.repl.Stream.CursorAt(target.repl.Stream.Offset()) // without a reader there is no stream
	defer cursor.Close()

	// ACK waits for replicas once for each replicaBytes.
	for waits := range int32(2) {
		require.Equal(t, "+SYNCED 1", do("ACK 1"))
		require.Equal(t, waits, target.replicaWaits.Load())
		target.repl.Stream.Append(0, 0, words("SET", "{b}", strings.Repeat("x", replicaBytes)))
		require.Equal(t, "+SYNCED 2", do("ACK 2"))
		require.Equal(t, waits+1, target.replicaWaits.Load())
	}
}

func TestAnnounceSizes(t *testing.T) {
	ks, err := keyspace.New(keyspace.Options{Databases: 1})
	require.NoError(t, err)
	defer ks.Close()
	m := new(SlotMigration)
	m.slots.Add(7)
	m.slots.Add(8)
	announce := func(reply string) (sent []string, streams bool) {
		near, far := net.Pipe()
		defer near.Close()
		request := make(chan resp.Value, 1)
		go func() {
			v, _ := resp.ReadValue(bufio.NewReader(far), resp.DefaultReplyLimits)
			request <- v
			_, _ = io.WriteString(far, reply+"\r\n")
		}()
		s := &Slots{ks: ks, host: new(testNode), timeout: replstate.NewTimeout(config.New())}
		x := &slotSender{s: s, m: m, nc: netx.NewConn(near)}
		require.NoError(t, x.announceSizes())
		for _, word := range (<-request).Elems[3:] {
			sent = append(sent, word.Str)
		}
		return sent, x.flow.streams
	}

	// The sender has not entered the keyspace, so a database that it created could replace one that a load installs.
	before := ks.Memory().FixedBytes
	sent, streams := announce("-ERR syntax error")
	require.Equal(t, before, ks.Memory().FixedBytes)
	require.Empty(t, sent)
	require.False(t, streams)

	for slot, keys := range map[slots.Slot]int{7: announcedKeys, 8: announcedKeys - 1, 9: announcedKeys} {
		for i := range keys {
			key := []byte(strconv.Itoa(i))
			_, err := ks.Part(0, slot).Put(ks.Hash(key), key, keyspace.TypeString, keyspace.EncRaw, key, 0, false, 0)
			require.NoError(t, err)
		}
	}
	sent, streams = announce("+OK")
	require.Equal(t, []string{"7", strconv.Itoa(announcedKeys)}, sent)
	require.True(t, streams)
}
