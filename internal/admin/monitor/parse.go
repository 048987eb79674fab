package monitor

import (
	"errors"
	"fmt"
	"hash/maphash"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/encoding/safetext"
	"clusternode/internal/overview"
	"clusternode/resp"
	"clusternode/slots"
)

// skimmed is what the monitor keeps of a CLUSTER NODES reply. Parsed in full, those of 500 nodes take 500 MiB.
type skimmed struct {
	own         topology.Line
	hostname    string
	fingerprint string        // equal for nodes that agree on roles and slots, as node.opinion is
	doubted     []string      // IDs of the nodes that it has no link to, or suspects
	primaryWait time.Duration // for the answer to a bus ping
}

var skimSeed = maphash.MakeSeed()

func skimNodes(text string) (s skimmed, err error) {
	var sum uint64
	var latestPong int64
	pingSent := map[string]int64{}
	for row := range strings.Lines(text) {
		var f [8]string
		rest := strings.TrimSpace(row)
		for i := range f {
			f[i], rest, _ = strings.Cut(rest, " ")
		}
		id, flags, primary := f[0], f[2], f[3]
		switch {
		case id == "" || strings.Contains(flags, "handshake"):
			continue
		case strings.Contains(flags, "myself"):
			if s.own, err = topology.ParseNode(strings.Clone(row)); err != nil {
				return s, fmt.Errorf("CLUSTER NODES: %q: %w", row, err)
			}
			_, hostname, _ := strings.Cut(f[1], ",")
			hostname, _, _ = strings.Cut(hostname, ",")
			s.hostname = strings.Clone(hostname)
		case f[7] != "connected" || hasAnyFlag(flags, "fail", "fail?", "noaddr"):
			s.doubted = append(s.doubted, strings.Clone(id))
		}
		if sent, _ := strconv.ParseInt(f[4], 10, 64); sent != 0 {
			pingSent[id] = sent
		}
		pong, _ := strconv.ParseInt(f[5], 10, 64) // 0 if it is invalid
		latestPong = max(latestPong, pong)
		owned, _, _ := strings.Cut(rest, "[") // open slots follow
		sum += maphash.Comparable(skimSeed, [3]string{id, primary, strings.TrimSpace(owned)})
	}
	if s.own.ID == "" {
		return s, errors.New("the CLUSTER NODES reply has no entry with the myself flag")
	}
	s.primaryWait = topology.PingWait(pingSent[s.own.Primary], latestPong)
	s.fingerprint = strconv.FormatUint(sum, 16)
	return s, nil
}

func hasAnyFlag(flags string, wanted ...string) bool {
	for flag := range strings.SplitSeq(flags, ",") {
		if slices.Contains(wanted, flag) {
			return true
		}
	}
	return false
}

func slotRanges(set *slots.Set) [][2]int {
	out := [][2]int{}
	for r := range set.Ranges() {
		out = append(out, [2]int{int(r.First), int(r.Last)})
	}
	return out
}

// atomicMigrations returns the running exports of a CLUSTER GETSLOTMIGRATIONS reply.
func atomicMigrations(reply resp.Value) (out []overview.Migration) {
	for _, v := range reply.Elems {
		if !exporting(v) {
			continue
		}
		var l topology.Line
		for word := range strings.FieldsSeq(client.FieldOf(v, "slot_ranges")) {
			_ = l.AddSlots(word) // the valid ranges are shown
		}
		m := overview.Migration{
			Source: client.FieldOf(v, "source_node"), Target: client.FieldOf(v, "target_node"), Slots: slotRanges(&l.Slots), Atomic: true,
			State: client.FieldOf(v, "state"), Message: client.FieldOf(v, "message"),
		}
		var sent, total uint64
		if _, err := fmt.Sscanf(m.Message, "%d of %d keys sent", &sent, &total); err == nil && total > 0 {
			m.Progress = new(min(float64(sent)/float64(total), 1))
		} else if m.State == "replicating" || strings.Contains(m.State, "pause") || strings.HasPrefix(m.State, "failover") {
			m.Progress = new(1.0)
		}
		out = append(out, m)
	}
	return out
}

// keyByKeyMigrations returns the slots that a primary has in the migrating state.
func keyByKeyMigrations(l *topology.Line) (out []overview.Migration) {
	open := l.MigratingByTarget()
	for _, to := range slices.Sorted(maps.Keys(open)) {
		out = append(out, overview.Migration{Source: l.ID, Target: to, Slots: slotRanges(open[to]), State: "migrating"})
	}
	return out
}

const (
	slowLogPerNode = 16
	slowLogShown   = 100
)

func slowEntries(node string, reply resp.Value) (out []overview.SlowEntry) {
	for _, v := range reply.Elems {
		if len(v.Elems) < 6 || v.Elems[5].Str == overview.ClientName && isPoll(v.Elems[3]) { // earlier releases log the polls
			continue
		}
		f := v.Elems
		e := overview.SlowEntry{
			Node: node, ID: client.IntegerOf(f[0]), Time: 1000 * client.IntegerOf(f[1]), Microseconds: client.IntegerOf(f[2]),
			Arguments: []string{}, Client: safetext.Line(f[4].Str), ClientName: safetext.Line(f[5].Str),
		}
		for _, arg := range f[3].Elems {
			e.Arguments = append(e.Arguments, safetext.Line(arg.Str))
		}
		out = append(out, e)
	}
	return out
}

func isPoll(command resp.Value) bool {
	return len(command.Elems) > 0 && slices.Contains([]string{"HELLO", "AUTH", "SELECT", "INFO", "SLOWLOG", "ACL", "FUNCTION", "CONFIG", "CLUSTER"}, command.Elems[0].Str)
}

// exporting reports whether an entry of CLUSTER GETSLOTMIGRATIONS is a running export.
func exporting(v resp.Value) bool {
	return client.FieldOf(v, "operation") == "EXPORT" && !slices.Contains([]string{"success", "failed", "cancelled"}, client.FieldOf(v, "state"))
}
