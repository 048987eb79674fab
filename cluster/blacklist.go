package cluster

import (
	"maps"
	"time"
)

// blacklist has the nodes that were forgotten within cluster-blacklist-ttl. As in Valkey, it is not saved. Gossip never
// brings a forgotten node back, so the list only keeps out one whose own CLUSTER MEET would, as from a start script.
type blacklist map[string]*ban

type ban struct {
	until  time.Duration
	logged bool
}

// add bans a node, and removes the bans that have ended.
func (l *blacklist) add(id string, now, ttl time.Duration) {
	maps.DeleteFunc(*l, func(_ string, b *ban) bool { return now >= b.until })
	if *l == nil {
		*l = blacklist{}
	}
	(*l)[id] = &ban{until: now + ttl}
}

// ignoresMeet reports whether a forgotten node that asks for a meeting is banned. One that joins through its seeds
// cannot return that way, and needs the answer to learn that it was forgotten.
func (l blacklist) ignoresMeet(from string, msg *meeting, now time.Duration, logf func(LogLevel, string, ...any)) bool {
	b := l[from]
	if b == nil || now >= b.until || msg.joins {
		return false
	}
	if !b.logged {
		b.logged = true
		logf(LogWarning, "Ignoring CLUSTER MEET from the forgotten node %s for another %v (cluster-blacklist-ttl). "+
			"To add it now, run CLUSTER MEET on a member.", from, (b.until - now).Round(time.Second))
	}
	return true
}
