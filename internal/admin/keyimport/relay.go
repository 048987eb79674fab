package keyimport

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/reshard"
	"clusternode/internal/admin/topology"
	"clusternode/internal/command/errtext"
)

// relay does the work of MIGRATE through this process. The source then needs neither the target's password nor a
// connection to the target. Both connections must have selected the database.
type relay struct {
	source, target *client.Conn
	copy, replace  bool
	timeout        time.Duration // of each step
	db             int
	changing       map[databaseKey]bool // the keys that were left on the source; shared by the copies of a relay
}

func newRelay(source *client.Conn, o Options) *relay {
	return &relay{
		source: source, copy: o.Copy, timeout: reshard.ReplyTimeout(o.Timeout), changing: map[databaseKey]bool{},
	}
}

type databaseKey struct {
	db   int
	name string
}

// send copies or moves keys. As with MIGRATE, a key that the target refuses is an error and stays on the source.
func (r relay) send(keys []string) error {
	if r.copy {
		_, refusal := r.store(keys, nil)
		return refusal
	}
	for _, key := range keys {
		delete(r.changing, databaseKey{r.db, key})
	}
	again, refusal, err := r.moveOnce(keys, nil)
	if err != nil {
		return err
	}
	return errors.Join(refusal, r.moveAgain(again))
}

// moveOnce moves keys. If one of them changes meanwhile, it returns those that are now on both sides.
func (r relay) moveOnce(keys, stale []string) (again []string, refusal, err error) {
	if _, err := r.source.Do(append([]string{"WATCH"}, keys...)...); err != nil {
		return nil, nil, err
	}
	watching := r.source.Socket
	stored, refusal := r.store(keys, stale)
	if len(stored) == 0 {
		r.source.Failed = true // a new connection has no WATCH
		return nil, refusal, nil
	}
	deleted, err := deleteWatched(r.source, watching, stored)
	if err != nil {
		r.source.Failed = true
		return nil, nil, err
	}
	if deleted {
		return nil, refusal, nil
	}
	return stored, refusal, nil
}

// moveAgain moves keys of which the target has stale copies. It halves them, so that a key that keeps changing holds
// back no other key.
func (r relay) moveAgain(keys []string) error {
	switch len(keys) {
	case 0:
		return nil
	case 1:
		return r.moveAlone(keys[0])
	}
	var failure error
	for half := range slices.Chunk(keys, (len(keys)+1)/2) {
		again, refusal, err := r.moveOnce(half, half)
		if err != nil {
			return err
		}
		failure = errors.Join(failure, refusal, r.moveAgain(again))
	}
	return failure
}

// moveAlone leaves a key that keeps changing on the source, and deletes its stale copy.
func (r relay) moveAlone(key string) error {
	keys := []string{key}
	for range maxAttempts {
		again, refusal, err := r.moveOnce(keys, keys)
		if err != nil || len(again) == 0 {
			return errors.Join(err, refusal)
		}
	}
	if _, err := r.target.Do("DEL", key); err != nil {
		return fmt.Errorf("key %.200q keeps changing on the source, and its outdated copy remains on the target: %w",
			key, err)
	}
	r.changing[databaseKey{r.db, key}] = true
	return nil
}

// changingError names the keys that were left on the source. It returns nil if there are none.
func (r relay) changingError() error {
	const listed = 20
	if len(r.changing) == 0 {
		return nil
	}
	var lines []string
	for k := range r.changing {
		lines = append(lines, fmt.Sprintf("\n%s%.200q in database %d", topology.CommandIndent, k.name, k.db))
	}
	slices.Sort(lines)
	if len(lines) > listed {
		lines = append(lines[:listed], fmt.Sprintf("\nand %d more", len(lines)-listed))
	}
	return fmt.Errorf("%s kept changing, and stayed only on %s:%s\nStop the source's clients, and run import again",
		errtext.Count(len(r.changing), "key"), r.source.Addr, strings.Join(lines, ""))
}

// store writes the current values of keys to the target, and returns the keys that it has written.
func (r relay) store(keys, stale []string) (stored []string, refusal error) {
	var reads, writes [][]string
	for _, key := range keys {
		reads = append(reads, []string{"PTTL", key}, []string{"DUMP", key})
	}
	values, err := r.source.Exchange(r.timeout, reads)
	if err != nil {
		return nil, err
	}
	for i, key := range keys {
		ttl, payload := values[2*i], values[2*i+1]
		switch milliseconds := client.IntegerOf(ttl); {
		case ttl.IsError():
			return nil, fmt.Errorf("PTTL: %w", r.source.Refused(ttl.Str))
		case payload.IsError() && client.IsForbidden(payload.Str):
			return nil, fmt.Errorf("%w: %.200s", ErrDumpRefused, payload.Str)
		case payload.IsError():
			return nil, fmt.Errorf("DUMP: %w", r.source.Refused(payload.Str))
		case payload.Str != "" && milliseconds != -2:
			write := []string{"RESTORE", key, restoreTTL(milliseconds), payload.Str}
			if r.replace || slices.Contains(stale, key) {
				write = append(write, "REPLACE")
			}
			writes = append(writes, write)
		case slices.Contains(stale, key):
			writes = append(writes, []string{"DEL", key})
		}
	}
	replies, err := r.target.Exchange(r.timeout, writes)
	if err != nil {
		return nil, err
	}
	for i, reply := range replies {
		switch {
		case !reply.IsError():
			stored = append(stored, writes[i][1])
		case refusal == nil:
			refusal = restoreRefused(r.target, reply.Str)
		}
	}
	return stored, refusal
}

// restoreTTL converts the reply to PTTL. RESTORE takes 0 for no TTL.
func restoreTTL(pttl int64) string {
	if pttl < 0 {
		return "0"
	}
	return strconv.FormatInt(max(pttl, 1), 10)
}

func restoreRefused(target *client.Conn, reply string) error {
	if !client.IsTemporaryReply(reply) && !strings.HasPrefix(reply, "NOPERM") {
		reply = reshard.WithMigrateAdvice(reply)
	}
	return fmt.Errorf("RESTORE: %w", target.Refused(reply))
}
