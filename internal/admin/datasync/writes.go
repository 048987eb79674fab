package datasync

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"clusternode/internal/admin/client"
)

// writeCounts are the counters of the source's primaries that show whether clients write, by address. The replication
// offset would not do, because expiration advances it too.
type writeCounts map[string]nodeCounts

type nodeCounts struct {
	calls   map[string]int64 // by command
	changes string           // changes with the data; "" if the node does not tell
}

// countWrites returns nil if a node has no command statistics, or none that count sync's own commands.
func (y *Syncer) countWrites(ctx context.Context, addrs []string) (writeCounts, error) {
	var mu sync.Mutex
	counts := writeCounts{}
	err := y.source.each(ctx, addrs, func(c *client.Conn) error {
		replies, err := c.Exchange(client.Timeout, [][]string{{"INFO", "commandstats"}, {"INFO", "persistence"}, {"INFO", "commandstats"}})
		if err != nil {
			return err
		}
		n := nodeCounts{calls: parseCalls(replies[2].Str)}
		if changes := client.InfoField(replies[1].Str, "rdb_changes_since_last_save"); changes != "" {
			n.changes = changes + " " + client.InfoField(replies[1].Str, "rdb_last_save_time")
		}
		mu.Lock()
		defer mu.Unlock()
		if n.calls["info"] > parseCalls(replies[0].Str)["info"] {
			counts[c.Addr] = n
		}
		return nil
	})
	if err != nil || len(counts) < len(addrs) {
		return nil, retryable(err)
	}
	return counts, nil
}

func parseCalls(info string) map[string]int64 {
	calls := map[string]int64{}
	for line := range strings.Lines(info) {
		if stat, ok := strings.CutPrefix(line, "cmdstat_"); ok {
			name, values, _ := strings.Cut(strings.TrimSpace(stat), ":")
			calls[strings.ToLower(name)] = client.InfoPart(values, "calls")
		}
	}
	return calls
}

// writesBetween names a write that a node has run between two counts, or returns "".
func (y *Syncer) writesBetween(before, after writeCounts, paused bool) string {
	for _, addr := range slices.Sorted(maps.Keys(before)) {
		old, now := before[addr], after[addr]
		if now.calls["info"] < old.calls["info"] {
			return addr + " has reset its statistics, so it may have run writes"
		}
		dataChanged := now.changes != old.changes || now.changes == "" && !paused
		for _, name := range slices.Sorted(maps.Keys(now.calls)) {
			if now.calls[name] != old.calls[name] && y.isWrite(name, dataChanged) {
				return fmt.Sprintf("%s has run %s", addr, strings.ToUpper(strings.ReplaceAll(string(shown([]byte(name))), "|", " ")))
			}
		}
	}
	return ""
}

// isWrite judges a call of a command. A blocking one is also counted when it times out, and an unknown one may be the
// service's own, so those need a change of the data too.
func (y *Syncer) isWrite(name string, dataChanged bool) bool {
	c := y.from.Commands[name]
	if c == nil {
		c = y.target.accepts.Commands[name]
	}
	switch {
	case c == nil:
		return dataChanged
	case c.Subcommands: // Servers before 7.0 count them together.
		return c.FirstKey > 0 && dataChanged
	}
	return c.Write && (!c.Blocking || dataChanged)
}
