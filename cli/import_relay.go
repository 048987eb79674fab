package cli

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/admin/client"
)

// relay does the work of MIGRATE through this process. The source then needs neither the target's password nor a
// connection to the target. Both connections must have selected the database.
type relay struct {
	source, target *client.Conn
	copy, replace  bool
	timeout        time.Duration // of each step
}

// send copies or moves keys. As with MIGRATE, a key that the target refuses is an error and stays on the source.
func (r relay) send(keys []string) (refusal error) {
	var stale []string // The target has copies of these keys from an earlier attempt.
	for range importAttempts {
		if !r.copy {
			if _, err := r.source.Do(append([]string{"WATCH"}, keys...)...); err != nil {
				return err
			}
		}
		watching := r.source.Socket
		stored, err := r.store(keys, stale)
		refusal = errors.Join(refusal, err)
		if r.copy {
			return refusal
		}
		if len(stored) == 0 {
			r.source.Failed = true // a new connection has no WATCH
			return refusal
		}
		deleted, err := deleteWatched(r.source, watching, stored)
		if err != nil {
			r.source.Failed = true
			return err
		}
		if deleted {
			return refusal
		}
		keys = stored
		stale = stored
	}
	return errors.New("keys kept changing on the source while they were moved: stop its clients, and run import again with --replace")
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
		reply = withMigrateAdvice(reply)
	}
	return fmt.Errorf("RESTORE: %w", target.Refused(reply))
}
