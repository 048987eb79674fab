package keyimport

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/reshard"
)

// relay does the work of MIGRATE through this process. The source then needs neither the target's password nor a
// connection to the target. Both connections must have selected the database.
type relay struct {
	source, target *client.Conn
	replace        bool
	timeout        time.Duration // of each step
}

func newRelay(source *client.Conn, o Options) *relay {
	return &relay{source: source, timeout: reshard.ReplyTimeout(o.Timeout)}
}

// send copies keys. As with MIGRATE, a key that the target refuses is an error.
func (r relay) send(keys []string) error {
	var reads, writes [][]string
	for _, key := range keys {
		reads = append(reads, []string{"PTTL", key}, []string{"DUMP", key})
	}
	values, err := r.source.Exchange(r.timeout, reads)
	if err != nil {
		return err
	}
	for i, key := range keys {
		ttl, payload := values[2*i], values[2*i+1]
		switch milliseconds := client.IntegerOf(ttl); {
		case ttl.IsError():
			return fmt.Errorf("PTTL: %w", r.source.Refused(ttl.Str))
		case payload.IsError() && client.IsForbidden(payload.Str):
			return fmt.Errorf("%w: %.200s", ErrDumpRefused, payload.Str)
		case payload.IsError():
			return fmt.Errorf("DUMP: %w", r.source.Refused(payload.Str))
		case payload.Str != "" && milliseconds != -2:
			write := []string{"RESTORE", key, restoreTTL(milliseconds), payload.Str}
			if r.replace {
				write = append(write, "REPLACE")
			}
			writes = append(writes, write)
		}
	}
	replies, err := r.target.Exchange(r.timeout, writes)
	if err != nil {
		return err
	}
	for _, reply := range replies {
		if reply.IsError() {
			return restoreRefused(r.target, reply.Str)
		}
	}
	return nil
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
