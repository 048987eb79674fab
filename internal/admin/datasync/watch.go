package datasync

import (
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	"clusternode/internal/admin/allowed"
	"clusternode/internal/admin/client"
	"clusternode/resp"
)

// changeBytes bounds the memory for the names of changed keys, for all shards together.
const changeBytes = 24 << 20

// changedKeys has the names of the keys that must be copied again. It is safe for concurrent use.
type changedKeys struct {
	limit int // bytes; constant

	mu         sync.Mutex // guards what follows
	names      map[changedKey]struct{}
	bytes      int
	incomplete bool // other keys may have changed too
}

// changedKey has AllDatabases if its database is unknown.
type changedKey struct {
	db   int64
	name string
}

// nameOverhead is the memory that a name takes in a map, besides its bytes.
const nameOverhead = 64

func (c *changedKeys) add(key changedKey) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, listed := c.names[key]; listed {
		return
	}
	if c.bytes > c.limit {
		c.incomplete = true
		return
	}
	if c.names == nil {
		c.names = map[changedKey]struct{}{}
	}
	c.names[key] = struct{}{}
	c.bytes += len(key.name) + nameOverhead
}

// lose says that keys have changed whose names are unknown.
func (c *changedKeys) lose() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.incomplete = true
}

func (c *changedKeys) len() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.names)
}

// take empties the set, and returns the names by database.
func (c *changedKeys) take() (names map[int64][]string, incomplete bool) {
	c.mu.Lock()
	taken, incomplete := c.names, c.incomplete
	c.names, c.bytes, c.incomplete = nil, 0, false
	c.mu.Unlock()
	names = map[int64][]string{}
	for key := range taken {
		names[key.db] = append(names[key.db], key.name)
	}
	return names, incomplete
}

const invalidations = "__redis__:invalidate"

// watcher learns of changed keys on a connection of its own. It may miss some: the source reports no changes of
// consumer groups, and keyspace notifications leave out flushes.
type watcher struct {
	conn  *client.Conn
	ended chan struct{}
	err   error // valid when ended is closed
}

// watch takes over conn. Changes from now on are added to changes.
func watch(conn *client.Conn, source *Source, changes *changedKeys) (*watcher, error) {
	var err error
	if source.Tracking {
		_, err = conn.All([]string{"HELLO", "3"}, []string{"CLIENT", "TRACKING", "ON", "BCAST"})
		if err == nil { // A subscriber has a limit on its output buffer, which protects the source if sync hangs.
			_, err = conn.Send(client.Timeout, client.EncodeCommands([]string{"SUBSCRIBE", invalidations}), 0)
		}
	} else {
		_, err = conn.Do("PSUBSCRIBE", allowed.EventChannels, allowed.KeyChannels)
	}
	if err != nil {
		conn.Close()
		return nil, retryable(fmt.Errorf("cannot learn of changed keys: %w", err))
	}
	w := &watcher{conn: conn, ended: make(chan struct{})}
	go func() {
		defer close(w.ended)
		w.err = Transient(client.Unreachable(conn.Addr, w.read(changes)))
	}()
	return w, nil
}

func (w *watcher) read(changes *changedKeys) error {
	if err := w.conn.Socket.SetReadDeadline(time.Time{}); err != nil { // TCP keepalive and check find a dead peer.
		return err
	}
	for {
		v, err := resp.ReadValue(w.conn.In, resp.DefaultReplyLimits)
		if err != nil {
			return err
		}
		noteChanges(v.Elems, changes)
	}
}

// noteChanges takes the parts of an invalidation or a keyspace notification, and ignores other messages.
func noteChanges(message []resp.Value, changes *changedKeys) {
	switch {
	case len(message) == 2 && message[0].Str == "invalidate":
		if message[1].Null { // a flush
			changes.lose()
		}
		for _, key := range message[1].Elems {
			changes.add(changedKey{AllDatabases, key.Str})
		}
	case len(message) == 4 && message[0].Str == "pmessage":
		kind, rest, _ := strings.Cut(message[2].Str, "@")
		number, name, _ := strings.Cut(rest, "__:")
		if kind == "__keyevent" {
			if name == "keymiss" {
				return
			}
			name = message[3].Str
		} else if message[3].Str == "keymiss" {
			return
		}
		if db, err := strconv.ParseInt(number, 10, 64); err == nil && db >= 0 {
			changes.add(changedKey{db, name})
		}
	}
}

// check returns an error if the connection has ended. Its PING keeps proxies from closing an idle connection.
func (w *watcher) check() error {
	select {
	case <-w.ended:
		return w.err
	default:
	}
	err := w.conn.Socket.SetWriteDeadline(time.Now().Add(linkTimeout))
	if err == nil {
		_, err = w.conn.Socket.Write(client.EncodeCommands([]string{"PING"}))
	}
	if err != nil {
		return Transient(client.Unreachable(w.conn.Addr, err))
	}
	return nil
}

func (w *watcher) close() {
	w.conn.Close()
	<-w.ended
}

// allWrites adds to a value of notify-keyspace-events what sync needs.
func allWrites(flags string) string {
	if strings.ContainsAny(flags, "KE") {
		return flags + "A"
	}
	return flags + "AE"
}
