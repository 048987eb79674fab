package chaos

import (
	"fmt"
	"strconv"
	"strings"
	"sync/atomic"
)

// proxyChannel has one publisher and one subscriber of a tenant. All tenants use the same channel name.
type proxyChannel struct {
	name      string
	tenant    Tenant
	published []proxyWrite
	received  map[int][]string // by the subscriber's connection
	messages  atomic.Int64     // the number received, for other goroutines
}

func (c *proxyClient) publish(ch *proxyChannel) {
	index := len(ch.published)
	if replies, sent := c.do([]string{"PUBLISH", ch.name, ch.tenant.Name + ":" + strconv.Itoa(index)}); sent {
		// Messages that different nodes publish have no order, so each counts as unanswered on a connection of its own.
		w := c.result(replies, 0, index)
		if w.outcome == done {
			w.outcome = unsure
		}
		ch.published = append(ch.published, w)
	}
}

// receive repeats SUBSCRIBE, and reads the messages that precede its reply.
func (c *proxyClient) receive(ch *proxyChannel) {
	replies, _ := c.do([]string{"SUBSCRIBE", ch.name})
	if c.result(replies, 0, 0).outcome != done {
		return
	}
	for v := replies[0]; len(v.Elems) == 3 && v.Elems[0].Str == "message"; {
		ch.received[c.turn] = append(ch.received[c.turn], strings.TrimPrefix(v.Elems[2].Str, ch.tenant.Name+":"))
		ch.messages.Add(1)
		var err error
		if v, err = c.conn.Receive(); err != nil {
			c.drop(err)
			return
		}
	}
}

// judge finds repeated messages and those of other tenants.
func (ch *proxyChannel) judge() (problems []string) {
	for _, messages := range ch.received {
		if found := judgeOrder(ch.published, messages); len(found) > 0 {
			problems = append(problems, fmt.Sprintf("the channel of tenant %q has %d problems: %q", ch.tenant.Name, len(found), found[:min(len(found), 5)]))
		}
	}
	return problems
}
