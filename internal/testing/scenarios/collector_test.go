//go:build oracle

package scenarios

import (
	"fmt"
	"strconv"
	"testing"

	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

// collectorBatch is how many records a log collector sends at once.
const collectorBatch = 20

// TestLogCollector stores records in pipelines, each a hash with a time to live and a place in a list of all, while the
// replica is killed and comes back: it has every record that was acknowledged, in order.
func TestLogCollector(t *testing.T) {
	t.Parallel()
	forPairs(t, somePairs, func(t *testing.T, p pair) {
		primary := p.startPrimary(t)
		replica := p.startReplica(t, "--replicaof", "127.0.0.1 "+primary.port())
		replica.linked()
		c := collector{c: primary.conn()}
		stored := make(chan error, 1)
		quit := make(chan struct{})
		go func() { stored <- c.store(quit) }()

		for range 2 {
			size := primary.number("LLEN", "records")
			primary.until("more records", func() bool { return primary.number("LLEN", "records") > size+500 })
			replica.Crash()
			size = primary.number("LLEN", "records")
			primary.until("records without a replica", func() bool { return primary.number("LLEN", "records") > size+500 })
			require.NoError(t, replica.Restart())
			replica.linked()
		}
		close(quit)
		require.NoError(t, <-stored)

		same(primary, replica)
		require.Equal(t, strconv.Itoa(c.next), replica.do("LLEN", "records").Str)
		order := replica.do("LRANGE", "records", "0", "-1").Elems
		rc := replica.conn()
		for i, e := range order {
			require.Equal(t, recordKey(i), e.Str)
			if i%50 != 0 { // reading each would take longer than the story
				continue
			}
			v, err := rc.Do("HGETALL", recordKey(i))
			require.NoError(t, err)
			require.Equal(t, fmt.Sprintf(`*[$"seq" $"%d" $"message" $"message %d"]`, i, i), v.String())
			v, err = rc.Do("TTL", recordKey(i))
			require.NoError(t, err)
			require.NotEqual(t, "-1", v.Str)
		}
	})
}

func recordKey(i int) string { return "record:" + strconv.Itoa(i) }

// collector writes batches of records.
type collector struct {
	c    *testserver.Conn
	next int // records acknowledged
}

// store goes on until quit is closed.
func (c *collector) store(quit chan struct{}) error {
	for {
		select {
		case <-quit:
			return nil
		default:
		}
		if err := c.batch(); err != nil {
			return err
		}
	}
}

func (c *collector) batch() error {
	var out []byte
	for i := c.next; i < c.next+collectorBatch; i++ {
		out = testserver.AppendCommand(out, "HMSET", recordKey(i), "seq", strconv.Itoa(i), "message", fmt.Sprintf("message %d", i))
		out = testserver.AppendCommand(out, "EXPIRE", recordKey(i), "86400")
		out = testserver.AppendCommand(out, "RPUSH", "records", recordKey(i))
	}
	if err := c.c.SendRaw(out); err != nil {
		return err
	}
	for range 3 * collectorBatch {
		v, err := c.c.Receive()
		if err != nil {
			return err
		}
		if v.IsError() {
			return fmt.Errorf("refused: %s", v.Str)
		}
	}
	c.next += collectorBatch
	return nil
}
