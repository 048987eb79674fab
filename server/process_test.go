package server

import (
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Workers share the lists of long commands' arguments and the buffers of long replies. Each connection has other
// data, so one that is reused too early gives a wrong reply.
func TestPipelinesOfLongCommandsAndReplies(t *testing.T) {
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := start()
		var wg sync.WaitGroup
		for id := range 4 {
			c := n.dial()
			requests, want := longPipeline(id)
			wg.Go(func() {
				_, err := io.WriteString(c.nc, requests)
				assert.NoError(t, err)
			})
			wg.Go(func() {
				for i, reply := range want {
					got := make([]byte, len(reply))
					_, err := io.ReadFull(c.in, got)
					if err != nil || string(got) != reply {
						t.Errorf("reply %d of connection %d is %.60q, not %.60q: %v", i, id, got, reply, err)
						c.nc.Close()
						return
					}
				}
			})
		}
		wg.Wait()
	})
}

// longPipeline returns requests on keys of their own, and the replies.
func longPipeline(id int) (requests string, replies []string) {
	var text strings.Builder
	ask := func(reply string, args ...string) {
		text.WriteString(encode(args...))
		replies = append(replies, reply)
	}
	r, count := rand.New(rand.NewPCG(uint64(id), 1)), 0
	list, blob, counter := fmt.Sprint("list", id), fmt.Sprint("blob", id), fmt.Sprint("counter", id)
	for round := range 6 {
		elements := make([]string, []int{keptArgs / 3, keptArgs + 1, manyArgs + 1}[r.IntN(3)]+r.IntN(500))
		for i := range elements {
			elements[i] = fmt.Sprint(id, round, i, strings.Repeat("e", round*8))
		}
		push, pushed := slices.Concat([]string{"RPUSH", list}, elements), fmt.Sprintf(":%d\r\n", len(elements))
		if round%3 == 2 {
			for _, end := range [][2]string{{"+OK\r\n", "DISCARD"}, {"*1\r\n" + pushed, "EXEC"}} {
				ask("+OK\r\n", "MULTI")
				ask("+QUEUED\r\n", push...)
				ask(end[0], end[1])
			}
		} else {
			ask(pushed, push...)
		}
		ask(encode(elements...), "LRANGE", list, "0", "-1")
		value := strings.Join(elements[:r.IntN(len(elements))], "")
		ask("+OK\r\n", "SET", blob, value)
		for range 6 { // long replies end a batch early, and its other commands must still run once
			count++
			ask(fmt.Sprintf("$%d\r\n%s\r\n", len(value), value), "GET", blob)
			ask(fmt.Sprintf(":%d\r\n", count), "INCR", counter)
		}
		if round%2 == 0 { // so many keys move a command off the event loop
			mset, mget := []string{"MSET"}, []string{"MGET"}
			for i, e := range elements {
				key := fmt.Sprint("{", id, "}", i)
				mset, mget = append(mset, key, e), append(mget, key)
			}
			ask("+OK\r\n", mset...)
			ask(encode(elements...), mget...)
		}
		ask(encode(elements...), "LPOP", list, "99999")
	}
	return text.String(), replies
}

// The estimate of a geospatial search parses the command and takes an error back. If that error could outgrow the
// reply buffer, the buffer would enter the pool twice, and then hold the keys of the MGET as well as its reply.
func TestAnEstimateLeavesTheReplyBufferAlone(t *testing.T) {
	const bufferSize = 128 << 10
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		c := start().dial()
		ask := func(requests, want string) {
			t.Helper()
			c.raw(requests)
			for line := range strings.Lines(want) {
				got, err := c.in.ReadString('\n')
				require.NoError(t, err)
				require.True(t, got == line, "got %.40q, not %.40q", got, line)
			}
		}
		places := []string{"ZADD", "places"}
		for i := range 10_000 {
			places = append(places, "1", fmt.Sprint(i))
		}
		value, key := strings.Repeat("v", bufferSize-48), strings.Repeat("k", 8)
		ask(encode(places...)+encode("SET", "long", value)+encode("SET", key, "1"), ":10000\r\n+OK\r\n+OK\r\n")

		ask(encode("GETRANGE", "long", "0", "-1")+encode("GEORADIUS_RO", "places", "0", "0", "1", "miles"),
			fmt.Sprintf("$%d\r\n%s\r\n-ERR unsupported unit provided. please use M, KM, FT, MI\r\n", len(value), value))

		n := bufferSize/len(key) - 10
		ask(encode(slices.Concat([]string{"MGET", "long"}, slices.Repeat([]string{key}, n))...),
			encode(slices.Concat([]string{value}, slices.Repeat([]string{"1"}, n))...))
	})
}
