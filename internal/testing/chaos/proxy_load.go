package chaos

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/internal/testing/testserver"
	"clusternode/slots"
)

// proxyClient is a non-cluster client. After a lost connection it uses the next node, as behind a load balancer.
type proxyClient struct {
	load   *proxyLoad
	tenant Tenant
	db     int
	turn   int // counts its connections, and selects the node
	conn   *testserver.Conn
}

// do sends a pipeline, and returns the replies that arrived. sent is false if there was no connection.
func (c *proxyClient) do(commands ...[]string) (replies []reply, sent bool) {
	if c.conn == nil {
		var err error
		if c.conn, err = c.load.c.dial(c.load.addrs[c.turn%len(c.load.addrs)], c.tenant, 3*c.load.c.Timeout); err != nil {
			c.drop(err)
			return nil, false
		}
		if v, err := c.conn.Do("SELECT", strconv.Itoa(c.db)); err != nil || v.IsError() {
			c.drop(fmt.Errorf("SELECT: %q, %v", v.Str, err))
			return nil, false
		}
	}
	var out []byte
	for _, args := range commands {
		out = testserver.AppendCommand(out, args...)
	}
	err := c.conn.SendRaw(out)
	for err == nil && len(replies) < len(commands) {
		var v reply
		if v, err = c.conn.Receive(); err == nil {
			replies = append(replies, v)
		}
	}
	if err != nil {
		c.drop(err)
	}
	return replies, true
}

func (c *proxyClient) drop(cause error) {
	if errors.Is(cause, errLogin) {
		c.load.note(&c.load.problems, "tenant %q: %v", c.tenant.Name, cause)
	} else {
		c.load.note(&c.load.disruptions, "database %d: %v", c.tenant.Number.DB(c.db), cause)
	}
	c.close()
	c.turn++
	time.Sleep(5 * time.Millisecond)
}

func (c *proxyClient) close() {
	if c.conn != nil {
		c.conn.Close()
		c.conn = nil
	}
}

// result describes the command of a pipeline with the given index.
func (c *proxyClient) result(replies []reply, index, connection int) proxyWrite {
	if index >= len(replies) {
		return proxyWrite{outcome: unsure, connection: connection}
	}
	v := replies[index]
	if !v.IsError() {
		c.load.acknowledged.Add(1)
		if len(v.Elems) > 0 { // EXEC
			v = v.Elems[0]
		}
		n, _ := strconv.ParseInt(v.Str, 10, 64) // BLPOP has no number, and the judges notice any other
		return proxyWrite{done, connection, n}
	}
	notes := &c.load.problems
	if code, _, _ := strings.Cut(v.Str, " "); slices.Contains([]string{"CLUSTERDOWN", "LOADING", "MASTERDOWN", "TRYAGAIN"}, code) {
		notes = &c.load.disruptions
	}
	c.load.note(notes, "database %d: error %s", c.tenant.Number.DB(c.db), v.Str)
	return proxyWrite{outcome: refused, connection: connection}
}

// proxyKeys are a list, a counter, two lists that transactions keep equal, and a queue. They are all in one slot.
type proxyKeys struct {
	tenant Tenant
	db     int
	prefix string
	slot   slots.Slot

	pushes, increments, transactions, queued []proxyWrite

	popped         []string
	unansweredPops int
	pops           atomic.Int64 // len(popped), for other goroutines
}

func (k *proxyKeys) client() *proxyClient { return &proxyClient{tenant: k.tenant, db: k.db} }

// realDB is the number by which the default user selects the database.
func (k *proxyKeys) realDB() int { return k.tenant.Number.DB(k.db) }

// proxyLoad writes to each shard in the sharded database, and to two pinned databases. Each tenant of the cluster uses the key
// names of the sharded database, so a write that reaches another tenant appears as repeated.
type proxyLoad struct {
	c        *Cluster
	addrs    []string
	keys     []*proxyKeys
	channels []*proxyChannel

	ended        chan struct{}
	clients      sync.WaitGroup
	acknowledged atomic.Int64

	mu          sync.Mutex
	disruptions []string // lost connections, and errors that an outage explains
	problems    []string
}

func (l *proxyLoad) note(notes *[]string, format string, args ...any) {
	l.mu.Lock()
	defer l.mu.Unlock()
	*notes = append(*notes, fmt.Sprintf(format, args...))
}

func (c *Cluster) startProxyLoad() *proxyLoad {
	c.loads++
	l := &proxyLoad{c: c, ended: make(chan struct{})}
	for _, n := range c.Nodes {
		l.addrs = append(l.addrs, n.ProxyAddr())
	}
	for _, s := range c.Shards {
		tag := s.key("proxy")
		l.keys = append(l.keys, &proxyKeys{prefix: "{" + tag + "}", slot: slots.Of([]byte(tag))})
	}
	groups := [][]*proxyKeys{slices.Clone(l.keys)} // so the pipelines of the sharded database span all shards
	for db := 1; db <= 2; db++ {
		k := &proxyKeys{db: db, prefix: fmt.Sprint(c.loads, ":"), slot: slots.OfDatabase(db)}
		l.keys, groups = append(l.keys, k), append(groups, []*proxyKeys{k})
	}
	for _, tenant := range c.tenants {
		var group []*proxyKeys
		for _, k := range groups[0] {
			group = append(group, &proxyKeys{tenant: tenant, prefix: k.prefix, slot: tenant.Slot(k.prefix)})
		}
		if tenant.Number.Pinned() {
			group = group[:1]
		}
		l.keys, groups = append(l.keys, group...), append(groups, group)
		l.channels = append(l.channels, &proxyChannel{name: fmt.Sprint("news:", c.loads), tenant: tenant, received: map[int][]string{}})
	}
	turn := c.loads
	start := func(client *proxyClient, pause time.Duration, step func(*proxyClient)) {
		turn++
		client.load, client.turn = l, turn
		l.clients.Go(func() {
			defer client.close()
			for ; !over(l.ended); rest(pause, l.ended) {
				step(client)
			}
		})
	}
	for _, group := range groups {
		start(group[0].client(), 2*time.Millisecond, func(c *proxyClient) { c.pipeline(group) })
		start(group[0].client(), 10*time.Millisecond, func(c *proxyClient) { c.transact(group) })
	}
	for _, k := range l.keys {
		start(k.client(), time.Millisecond, func(c *proxyClient) { c.pop(k) })
	}
	for _, ch := range l.channels {
		start(&proxyClient{tenant: ch.tenant}, 20*time.Millisecond, func(c *proxyClient) { c.publish(ch) })
		start(&proxyClient{tenant: ch.tenant}, 20*time.Millisecond, func(c *proxyClient) { c.receive(ch) })
	}
	return l
}

// pipeline interleaves RPUSH and INCR on all keys. A tenant also increments through its function.
func (c *proxyClient) pipeline(group []*proxyKeys) {
	var commands [][]string
	var histories []*[]proxyWrite
	for i := range 8 {
		for _, k := range group {
			increment := []string{"INCR", k.prefix + "counter"}
			if i == 0 && k.tenant.Number != 0 {
				increment = []string{"FCALL", "increment", "1", k.prefix + "counter"}
			}
			commands = append(commands, []string{"RPUSH", k.prefix + "list", strconv.Itoa(len(k.pushes) + i)}, increment)
			histories = append(histories, &k.pushes, &k.increments)
		}
	}
	connection := c.turn
	if replies, sent := c.do(commands...); sent {
		for i, history := range histories {
			*history = append(*history, c.result(replies, i, connection))
		}
	}
}

// transact appends to two lists in a transaction, and then to the queue.
func (c *proxyClient) transact(group []*proxyKeys) {
	for _, k := range group {
		value, connection := strconv.Itoa(len(k.transactions)), c.turn
		replies, sent := c.do([]string{"MULTI"}, []string{"RPUSH", k.prefix + "a", value}, []string{"RPUSH", k.prefix + "b", value}, []string{"EXEC"},
			[]string{"RPUSH", k.prefix + "queue", value})
		if sent {
			k.transactions, k.queued = append(k.transactions, c.result(replies, 3, connection)), append(k.queued, c.result(replies, 4, connection))
		}
	}
}

func (c *proxyClient) pop(k *proxyKeys) {
	switch replies, sent := c.do([]string{"BLPOP", k.prefix + "queue", "0.2"}); {
	case !sent:
	case c.result(replies, 0, 0).outcome == unsure:
		k.unansweredPops++
	case len(replies[0].Elems) == 2:
		k.popped = append(k.popped, replies[0].Elems[1].Str)
		k.pops.Add(1)
	}
}

func (l *proxyLoad) stop() {
	if !over(l.ended) {
		close(l.ended)
	}
	l.clients.Wait()
}

// end stops the clients, and adds what the judges find to the problems. The cluster must be whole.
func (l *proxyLoad) end() {
	l.c.t.Helper()
	l.stop()
	for _, ch := range l.channels {
		l.problems = append(l.problems, ch.judge()...)
	}
	for _, k := range l.keys {
		data := l.take(k)
		texts := func(i int) (elements []string) {
			for _, e := range data[i].Elems {
				elements = append(elements, e.Str)
			}
			return elements
		}
		counter, _ := strconv.ParseInt(data[4].Str, 10, 64) // 0 if there is none
		found := map[string][]string{
			"list": judgeJournal(k.pushes, texts(0)), "a": judgeJournal(k.transactions, texts(1)),
			"queue": judgePops(k.queued, append(k.popped, texts(3)...), k.unansweredPops), "counter": judgeCounter(k.increments, counter),
		}
		if !slices.Equal(texts(1), texts(2)) {
			found["b"] = []string{"it differs from a, so a transaction was split"}
		}
		if counter == 0 || len(texts(1)) == 0 || len(k.popped) == 0 {
			found["*"] = []string{"a workload made no progress"}
		}
		for name, problems := range found {
			if len(problems) > 0 {
				l.note(&l.problems, "%s%s in database %d has %d problems: %q", k.prefix, name, k.realDB(), len(problems), problems[:min(len(problems), 5)])
			}
		}
	}
}

// take reads the keys at one moment from their owner, without the proxy, and lets them expire.
func (l *proxyLoad) take(k *proxyKeys) (data []reply) {
	l.c.t.Helper()
	names := []string{"list", "a", "b", "queue", "counter"}
	commands := [][]string{{"SELECT", strconv.Itoa(k.realDB())}, {"MULTI"}}
	for _, name := range names[:4] {
		commands = append(commands, []string{"LRANGE", k.prefix + name, "0", "-1"})
	}
	commands = append(commands, []string{"GET", k.prefix + "counter"})
	for _, name := range names {
		commands = append(commands, []string{"EXPIRE", k.prefix + name, strconv.Itoa(int(2 * Patience.Seconds()))})
	}
	commands = append(commands, []string{"EXEC"})
	l.c.until("the keys "+k.prefix, func() string {
		conn, err := l.c.dial(l.c.SlotOwner(k.slot).Addr, Tenant{}, Patience)
		if err != nil {
			return err.Error()
		}
		defer conn.Close()
		for _, args := range commands {
			v, err := conn.Do(args...)
			if err != nil || v.IsError() {
				return fmt.Sprint(args, v.Str, err)
			}
			data = v.Elems
		}
		return ""
	})
	return data
}

// awaitProgress waits until each key set has had a pop, which needs a write and the blocking path, and each channel a message.
func (l *proxyLoad) awaitProgress() {
	l.c.t.Helper()
	counts := map[string]*atomic.Int64{}
	for _, k := range l.keys {
		counts[fmt.Sprint(k.prefix, " in database ", k.realDB())] = &k.pops
	}
	for _, ch := range l.channels {
		counts["the channel of tenant "+ch.tenant.Name] = &ch.messages
	}
	for name, count := range counts {
		want := count.Load() + 2
		l.c.until("progress on "+name, func() string {
			if count.Load() >= want {
				return ""
			}
			l.mu.Lock()
			defer l.mu.Unlock()
			return fmt.Sprint(l.problems[:min(len(l.problems), 3)], l.disruptions[max(len(l.disruptions)-3, 0):])
		})
	}
}
