package difftest

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"clusternode/internal/testing/testserver"
)

// The replication stream: a history with Stream has a replica of each server, which keeps nothing, and after every step
// what the two servers have sent must be equal.

// follower is a replica of one server, and a client that publishes fences into the stream.
type follower struct {
	nc     net.Conn
	r      *bufio.Reader
	fencer *testserver.Conn
	fences int
	db     string // where the stream stands
}

// followers are kept by address: a full synchronization for every history would take most of the time.
var followers struct {
	sync.Mutex
	byAddr map[string]*follower
}

// followerOf returns the server's follower, from here on.
func followerOf(addr string) (*follower, error) {
	followers.Lock()
	defer followers.Unlock()
	f := followers.byAddr[addr]
	if f != nil {
		if _, err := f.take(); err == nil {
			return f, nil
		}
		f.close()
		delete(followers.byAddr, addr)
	}
	f, err := follow(addr)
	if err != nil {
		return nil, err
	}
	if followers.byAddr == nil {
		followers.byAddr = map[string]*follower{}
	}
	followers.byAddr[addr] = f
	_, err = f.take()
	return f, err
}

// follow attaches a replica, and lets the snapshot pass.
func follow(addr string) (f *follower, err error) {
	f = &follower{db: "?"}
	if f.fencer, err = testserver.Dial(addr); err != nil {
		return nil, err
	}
	if f.nc, err = net.Dial("tcp", addr); err != nil {
		f.fencer.Close()
		return nil, err
	}
	f.r = bufio.NewReader(f.nc)
	if _, err = f.nc.Write([]byte("PSYNC ? -1\r\n")); err != nil {
		return nil, err
	}
	for {
		line, err := f.line()
		switch {
		case err != nil:
			return nil, fmt.Errorf("snapshot of %s: %w", addr, err)
		case strings.HasPrefix(line, "$"):
			n, err := strconv.ParseInt(line[1:], 10, 64)
			if err == nil {
				_, err = io.CopyN(io.Discard, f.r, n)
			}
			return f, err
		case strings.HasPrefix(line, "-"):
			return nil, fmt.Errorf("PSYNC on %s: %s", addr, line)
		}
	}
}

func (f *follower) close() {
	f.nc.Close()
	f.fencer.Close()
}

func (f *follower) line() (string, error) {
	if err := f.nc.SetReadDeadline(time.Now().Add(replyTimeout)); err != nil {
		return "", err
	}
	line, err := f.r.ReadString('\n')
	return strings.TrimRight(line, "\r\n"), err
}

func (f *follower) number(sign string) (int, error) {
	line, err := f.line()
	if err != nil {
		return 0, err
	}
	text, ok := strings.CutPrefix(line, sign)
	if !ok {
		return 0, fmt.Errorf("%q in the stream where %s is due", line, sign)
	}
	return strconv.Atoi(text)
}

func (f *follower) command() ([]string, error) {
	n, err := f.number("*")
	args := make([]string, max(n, 0))
	for i := range args {
		var size int
		if size, err = f.number("$"); err != nil {
			return nil, err
		}
		b := make([]byte, size+2)
		if _, err = io.ReadFull(f.r, b); err != nil {
			return nil, err
		}
		args[i] = string(b[:size])
	}
	return args, err
}

// take returns what the server has sent since the last time: an array of commands, each behind the number of its database.
func (f *follower) take() (testserver.Value, error) {
	f.fences++
	fence := strconv.Itoa(f.fences)
	sent := testserver.Value{Type: '*'}
	if _, err := f.nc.Write([]byte("REPLCONF ACK 0\r\n")); err != nil { // or the server takes it for dead
		return sent, err
	}
	if v, err := f.fencer.Do("PUBLISH", fenceChannel, fence); err != nil || v.IsError() {
		return sent, fmt.Errorf("fence: %s %v", v, err)
	}
	for {
		args, err := f.command()
		if err != nil {
			return sent, fmt.Errorf("replica: %w", err)
		}
		switch strings.ToLower(args[0]) {
		case "ping", "replconf":
			continue
		case "select":
			f.db = args[1]
			continue
		case "multi", "exec":
			sent.Elems = append(sent.Elems, words("", args))
			continue
		case "publish":
			if args[1] == fenceChannel {
				if args[2] == fence {
					return sent, nil
				}
				continue
			}
		}
		sent.Elems = append(sent.Elems, words(f.db, args))
	}
}

func words(db string, args []string) testserver.Value {
	v := testserver.Value{Type: '*', Elems: []testserver.Value{{Type: '$', Str: db}}}
	for _, a := range args {
		v.Elems = append(v.Elems, testserver.Value{Type: '$', Str: a})
	}
	return v
}

// following is the followers of a run, none if its history has no Stream.
type following struct {
	ours, oracle *follower
	order        looseness
}

func (f *following) start(p Pair) (err error) {
	if f.ours, err = followerOf(p.Ours); err == nil {
		f.oracle, err = followerOf(p.Oracle)
	}
	return err
}

// compare takes what both servers have sent because of a step and returns why that differs, or "".
func (f *following) compare(st Step) (why string, mine, theirs testserver.Value, err error) {
	if f.ours == nil {
		return "", mine, theirs, nil
	}
	if mine, err = f.ours.take(); err == nil {
		theirs, err = f.oracle.take()
	}
	if err != nil {
		return "", mine, theirs, err
	}
	if why = streamRule(st, f.order.anyOrder(st))(plainEffects(mine), plainEffects(theirs)); why != "" {
		why = "streams differ"
	}
	return why, mine, theirs, nil
}

// streamRule compares what a step sent.
func streamRule(st Step, loose bool) rule {
	switch {
	case len(st.Args) > 0 && strings.EqualFold(st.Args[0], "spop"):
		return samePops
	case loose:
		return func(mine, theirs testserver.Value) string { return nearly(sorted(mine, false), sorted(theirs, false)) }
	}
	return nearly
}

// samePops compares all but the members that went.
func samePops(mine, theirs testserver.Value) string {
	names := func(v testserver.Value) (out testserver.Value) {
		for _, c := range v.Elems {
			for i := 3; i < len(c.Elems); i++ {
				c.Elems[i].Str = ""
			}
			out.Elems = append(out.Elems, c)
		}
		return out
	}
	return exact(names(mine), names(theirs))
}

// nearly compares commands; moments may differ a bit.
func nearly(mine, theirs testserver.Value) string {
	if mine.Type != theirs.Type || len(mine.Elems) != len(theirs.Elems) || mine.Str != theirs.Str && !nearMoments(mine.Str, theirs.Str) {
		return "differ"
	}
	for i := range mine.Elems {
		if why := nearly(mine.Elems[i], theirs.Elems[i]); why != "" {
			return why
		}
	}
	return ""
}

// nearMoments says that both are unix times in milliseconds, or IDs of streams made of them, that are close.
func nearMoments(a, b string) bool {
	a, seqA, _ := strings.Cut(a, "-")
	b, seqB, _ := strings.Cut(b, "-")
	x, errX := strconv.ParseInt(a, 10, 64)
	y, errY := strconv.ParseInt(b, 10, 64)
	return errX == nil && errY == nil && (seqA == "") == (seqB == "") && len(a) >= 13 && max(x-y, y-x) <= millisOff
}

// plainEffects leaves out where ours is known to send something else than Redis, so that replicas stay equal: a BITFIELD
// that only made its value longer is sent, HINCRBYFLOAT keeps a field's time to live, and every new consumer is sent. See plainSet, too.
func plainEffects(v testserver.Value) testserver.Value {
	out := testserver.Value{Type: v.Type}
	for _, c := range v.Elems {
		name := ""
		if len(c.Elems) > 1 {
			name = strings.ToLower(c.Elems[1].Str)
		}
		switch {
		case name == "bitfield" && slices.ContainsFunc(c.Elems, func(e testserver.Value) bool { return strings.EqualFold(e.Str, "fail") }):
			continue
		case name == "xgroup" && c.Elems[2].Str == "CREATECONSUMER":
			continue
		case name == "set":
			c.Elems = plainSet(c.Elems)
		case name == "hsetex" && len(c.Elems) == 8 && c.Elems[3].Str == "KEEPTTL":
			c.Elems = []testserver.Value{c.Elems[0], {Type: '$', Str: "HSET"}, c.Elems[2], c.Elems[6], c.Elems[7]}
		}
		out.Elems = append(out.Elems, c)
	}
	if n := len(out.Elems); (n == 2 || n == 3) && len(out.Elems[0].Elems) == 2 && out.Elems[0].Elems[1].Str == "MULTI" { // around what is left
		out.Elems = out.Elems[1 : n-1]
	}
	return out
}

// plainSet is SET with PXAT without its other options. Redis 7.0 writes it anew, later ones leave it as it came.
func plainSet(command []testserver.Value) []testserver.Value {
	for i := 4; i+1 < len(command); i++ {
		if strings.EqualFold(command[i].Str, "pxat") {
			return []testserver.Value{command[0], {Type: '$', Str: "SET"}, command[2], command[3], {Type: '$', Str: "PXAT"}, command[i+1]}
		}
	}
	return command
}

// drain forgets what was sent when the run evened out what chance has done.
func (f *following) drain() error {
	if f.ours == nil {
		return nil
	}
	_, err := f.ours.take()
	if err == nil {
		_, err = f.oracle.take()
	}
	return err
}

// streamHistory makes a history with Stream of one without: it leaves out what would end or hold the replicas, and what the
// oracle does not send as Redis 7.2 does. In a cluster there are no fences.
func streamHistory(h History) History {
	h = eventHistory(h)
	h.Events, h.Stream, h.Cluster, h.Half = false, true, false, false
	h.Steps = slices.DeleteFunc(h.Steps, func(st Step) bool {
		if len(st.Args) == 0 {
			return false
		}
		name := strings.ToLower(st.Args[0])
		return name == "cluster" || name == "debug" && len(st.Args) > 1 && strings.EqualFold(st.Args[1], "reload") ||
			slices.Contains(sentDifferences[h.Oracle], name) || sendsMore(name, st.Args)
	})
	return h
}

// sendsMore reports whether ours may send effects for a command that would let a replica of Redis diverge: the delivery
// counts of pending entries that XREADGROUP reads again, and the result of SORT STORE with patterns.
func sendsMore(name string, args []string) bool {
	at := func(word string) int {
		return slices.IndexFunc(args, func(a string) bool { return strings.EqualFold(a, word) })
	}
	switch name {
	case "xreadgroup":
		ids := args[(at("streams")+1+len(args))/2:]
		return slices.ContainsFunc(ids, func(id string) bool { return id != ">" })
	case "sort":
		return at("store") >= 0 && slices.ContainsFunc(args, func(a string) bool { return strings.Contains(a, "*") })
	}
	return false
}

// sentDifferences names commands whose effects the oracle sends in another way than Redis 7.2.
var sentDifferences = map[string][]string{
	"redis": {"spop"},
	// Ours also sends XGROUP SETID, as 8.0 does, so that entries-read reaches the replicas.
	"redis72": {"xreadgroup"},
}
