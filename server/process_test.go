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
