//go:build integration && !race

package mixed

import (
	"bufio"
	"context"
	"io"
	"math"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"clusternode/internal/testing/testserver"
)

const (
	longestValue = 120 << 20
	longestSend  = 300 << 20 // bytes on one connection
	// loopBody runs the command in ARGV so many times, with the number of the pass in place of a final @. It may keep the replies.
	loopBody = `local kept, command = {}, {unpack(ARGV, 3)}
for i = 1, tonumber(ARGV[1]) do
  for j = 3, #ARGV do
    if #ARGV[j] < 100 and ARGV[j]:sub(-1) == '@' then command[j - 2] = ARGV[j] .. i end
  end
  local reply = redis.pcall(unpack(command))
  if ARGV[2] == 'keep' then kept[i] = reply end
end
return kept`
)

var filler = sync.OnceValue(func() string { return strings.Repeat("abc ", longestValue/4) })

// careless is a client of a tenant that sends the generator's commands with large sizes and counts.
type careless struct {
	*generator
	proxies []string
}

// upTo returns a number of at most n, each of whose magnitudes is equally likely.
func (c *careless) upTo(n int) int { return int(math.Pow(float64(n), c.rng.Float64())) }

// largeWord implements generator.enlarge. A final @ makes a name differ in each repetition.
func (c *careless) largeWord(word string) []string {
	switch {
	case c.oneIn(3):
	case word == "value" || word == "huge":
		return []string{filler()[:c.upTo(longestValue)]}
	case word == "count" || word == "offset":
		return []string{strconv.Itoa(c.upTo(1 << 32))}
	case word == "index":
		return []string{c.pick("", "-") + strconv.Itoa(c.upTo(1<<32))}
	case word == "member":
		return []string{"m@"}
	case word == "many":
		numbers := make([]string, 2*c.upTo(500_000))
		for i := range numbers {
			numbers[i] = c.below(1 << 30)
		}
		return numbers
	case (word == "twin" || strings.HasSuffix(word, "key")) && c.oneIn(2):
		return []string{c.single(word) + "@"}
	}
	return nil
}

// act is what one connection does.
type act struct {
	proxy         string
	before, after [][]string
	repeated      [][]string
	times         int
	copies        int  // connections that do the same
	deaf          bool // they read no reply
}

func (c *careless) next() act {
	c.tag = c.pick(tags...)
	a := act{proxy: c.pick(c.proxies...), times: c.upTo(200_000), copies: 1, deaf: c.oneIn(5)}
	if c.oneIn(8) {
		a.copies = c.upTo(60)
	}
	if c.oneIn(10) { // a full tenant would only get OOM
		a.before = append(a.before, []string{"FLUSHALL"})
	}
	if c.oneIn(8) {
		a.before = append(a.before, []string{"HELLO", "3"}, []string{"CLIENT", "TRACKING", "ON"})
	}
	if c.oneIn(2) {
		a.repeated = c.expand(bulky)
	} else {
		a.repeated = c.expand(families[c.rng.IntN(len(families))])
	}
	switch c.rng.IntN(8) {
	case 0, 1:
		a.before = append(a.before, []string{"MULTI"})
		a.after = [][]string{{"EXEC"}}
	case 2:
		a.before = append(a.before, []string{"MULTI"})
	case 3, 4:
		script := []string{"EVAL", loopBody, "1", c.tag, strconv.Itoa(a.times), c.pick("keep", "drop")}
		a.after, a.times = [][]string{append(script, a.repeated[0]...)}, 0
	}
	return a
}

// run performs acts until ctx ends, and returns their number. Any error or disconnection is fine.
func (c *careless) run(ctx context.Context) (acts int) {
	for ; ctx.Err() == nil; acts++ {
		encoding.Lock()
		a := c.next()
		encoding.Unlock()
		var connections sync.WaitGroup
		for range a.copies {
			connections.Go(func() { a.perform(ctx) })
		}
		connections.Wait()
	}
	return acts
}

// encoding lets one careless connection compute at a time. The neighbor's goroutines would otherwise queue behind dozens
// of them, and measure this process instead of the nodes.
var encoding sync.Mutex

// unlocked releases encoding during each write.
type unlocked struct{ io.Writer }

func (u unlocked) Write(b []byte) (int, error) {
	encoding.Unlock()
	defer encoding.Lock()
	return u.Writer.Write(b)
}

func (a *act) perform(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, time.Second) // like an application that gives up
	defer cancel()
	nc, err := net.Dial("tcp", a.proxy)
	if err != nil {
		return
	}
	context.AfterFunc(ctx, func() { nc.Close() })
	if !a.deaf {
		go func() {
			_, _ = io.CopyBuffer(struct{ io.Writer }{io.Discard}, struct{ io.Reader }{nc}, make([]byte, 256<<10))
			cancel()
		}()
	}
	encoding.Lock()
	w, sent := bufio.NewWriterSize(unlocked{nc}, 64<<10), 0
	send := func(commands [][]string, pass string) {
		for _, command := range commands {
			_, err = w.WriteString("*" + strconv.Itoa(len(command)) + "\r\n")
			for _, arg := range command {
				if strings.HasSuffix(arg, "@") {
					arg += pass
				}
				_, _ = w.Write(append(strconv.AppendInt(append(w.AvailableBuffer(), '$'), int64(len(arg)), 10), "\r\n"...))
				_, _ = w.WriteString(arg) // the first error is kept
				_, _ = w.WriteString("\r\n")
				sent += len(arg)
			}
		}
	}
	send(slices.Concat([][]string{{"AUTH", passwordOf("careless")}}, a.before), "")
	for i := 0; i < a.times && sent < longestSend && err == nil; i++ {
		send(a.repeated, strconv.Itoa(i))
	}
	send(a.after, "")
	if !a.deaf {
		_, _ = w.Write(testserver.AppendCommand(nil, "QUIT"))
	}
	err = w.Flush()
	encoding.Unlock()
	if err == nil && (!a.deaf || a.times > 1000 || sent > 1<<20) {
		<-ctx.Done()
	}
}
