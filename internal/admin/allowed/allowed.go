package allowed

import (
	"context"
	"strconv"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/resp"
	"clusternode/slots"
)

// Source says what a primary lets sync do.
type Source struct {
	Reads
	Replicate bool // it has Redis 7.0's replication stream, and allows REPLCONF and PSYNC
	Scan      bool
	Tracking  bool // CLIENT TRACKING with BCAST, in RESP3
	Subscribe bool // PSUBSCRIBE for the channels of keyspace notifications
	Pause     bool // CLIENT PAUSE with WRITE, and CLIENT UNPAUSE
	Configure bool // CONFIG GET and CONFIG SET for notify-keyspace-events
	Notifies  bool // notify-keyspace-events is known to report every kind of write
}

// Feed is a way to learn of changes without PSYNC.
type Feed string

// The feeds, from best to worst.
const (
	Tracking      Feed = "broadcast tracking"
	Notifications Feed = "keyspace notifications"
	Passes        Feed = "repeated passes"
)

// Feed returns the best one that works without a change of the settings.
func (s Source) Feed() Feed {
	switch {
	case s.Tracking:
		return Tracking
	case s.Subscribe && s.Notifies:
		return Notifications
	}
	return Passes
}

// And returns what both allow.
func (s Source) And(o Source) Source {
	return Source{
		Reads:     Reads{s.Keys && o.Keys, s.Dump && o.Dump, s.MemoryUsage && o.MemoryUsage, s.ExpireTime && o.ExpireTime, s.FieldTTLs || o.FieldTTLs},
		Replicate: s.Replicate && o.Replicate, Scan: s.Scan && o.Scan, Tracking: s.Tracking && o.Tracking, Subscribe: s.Subscribe && o.Subscribe,
		Pause: s.Pause && o.Pause, Configure: s.Configure && o.Configure, Notifies: s.Notifies && o.Notifies,
	}
}

const (
	// NotifyDirective turns on keyspace notifications.
	NotifyDirective = "notify-keyspace-events"
	// EventChannels and KeyChannels match the two kinds of keyspace notifications.
	EventChannels = "__keyevent@*__:*"
	KeyChannels   = "__keyspace@*__:*"
)

// Probe examines the primary of some slots. It opens connections of its own, because the probes change their state.
func Probe(ctx context.Context, addr string, who client.Credentials, owned *slots.Set) (s Source, err error) {
	for _, step := range []func(*client.Conn) error{
		func(c *client.Conn) (err error) { s.Reads, err = ProbeReads(c, owned); return err },
		s.probeCommands, s.probeReplication, s.probeTracking, s.probeSubscribe,
	} {
		c, err := client.DialOnce(ctx, addr, who)
		if err != nil {
			return s, err
		}
		err = step(c)
		c.Close()
		if err != nil {
			return s, err
		}
	}
	return s, nil
}

func (s *Source) probeCommands(c *client.Conn) error {
	replies, err := try(c, []string{"SCAN", "0", "COUNT", "1"}, []string{"CONFIG", "GET", NotifyDirective})
	if err != nil {
		return err
	}
	s.Scan = !replies[0].IsError()
	if setting := replies[1].Elems; len(setting) == 2 {
		s.Notifies = ReportsAllWrites(setting[1].Str)
		refusal, err := try(c, []string{"CONFIG", "SET", NotifyDirective, "?"})
		if err != nil {
			return err
		}
		s.Configure = !client.IsForbidden(refusal[0].Str)
	}
	s.Pause, err = ProbePause(c)
	return err
}

// ProbePause reports whether a node allows CLIENT PAUSE with WRITE, and CLIENT UNPAUSE. It tries the latter in a
// transaction that it discards, because it would end another client's pause.
func ProbePause(c *client.Conn) (bool, error) {
	replies, err := try(c, []string{"CLIENT", "PAUSE", "invalid", "WRITE"}, []string{"DISCARD"})
	if err != nil || !accepted(replies[0]) {
		return false, err
	}
	if client.IsForbidden(replies[1].Str) { // There is no safe way to try it, and a pause also ends by itself.
		return true, nil
	}
	if replies, err = try(c, []string{"MULTI"}, []string{"DISCARD"}); err != nil || replies[0].IsError() {
		return err == nil, err
	}
	replies, err = try(c, []string{"MULTI"}, []string{"CLIENT", "UNPAUSE"}, []string{"DISCARD"})
	return err == nil && !client.IsForbidden(replies[1].Str), err
}

// accepted reports whether a command with an invalid number got past the checks of its name and permissions.
func accepted(v resp.Value) bool { return !v.IsError() || strings.Contains(v.Str, "not an integer") }

// ReportsAllWrites reports whether a value of notify-keyspace-events has a kind of channel and all classes of writes.
func ReportsAllWrites(flags string) bool {
	return strings.ContainsAny(flags, "KE") && strings.Contains(flags, "A")
}

// probeReplication leaves out servers before Redis 7.0. They replicate relative TTLs and whole scripts, and they
// would answer the probe with a snapshot. It also leaves out those that hide their offset, without which sync could not
// tell when it has all writes.
func (s *Source) probeReplication(c *client.Conn) error {
	info, err := c.Info()
	if err != nil || MajorVersion(info) < 7 || !ShowsOffset(info) {
		return err
	}
	replies, err := try(c, []string{"REPLCONF", "capa", "eof"}, []string{"PSYNC", "?", "invalid"})
	if err != nil {
		return err
	}
	reply := replies[1]
	s.Replicate = !replies[0].IsError() && (accepted(reply) || strings.Contains(reply.Str, "pending output"))
	return nil
}

// ShowsOffset reports whether INFO has the replication ID and offset.
func ShowsOffset(info string) bool {
	return client.InfoField(info, "master_replid") != "" && client.InfoField(info, "master_repl_offset") != ""
}

// MajorVersion returns the first number of redis_version in INFO, or 0.
func MajorVersion(info string) int {
	major, _, _ := strings.Cut(client.InfoField(info, "redis_version"), ".")
	number, _ := strconv.Atoi(major) // 0 if it is missing
	return number
}

// probeTracking uses a prefix, so that a busy server does not start to send the names of all changed keys.
func (s *Source) probeTracking(c *client.Conn) error {
	replies, err := try(c, []string{"HELLO", "3"})
	if err != nil || replies[0].IsError() {
		return err
	}
	replies, err = try(c, []string{"CLIENT", "TRACKING", "ON", "BCAST", "PREFIX", client.ProbeKey})
	s.Tracking = err == nil && !replies[0].IsError()
	return err
}

func (s *Source) probeSubscribe(c *client.Conn) error {
	replies, err := try(c, []string{"PSUBSCRIBE", EventChannels, KeyChannels})
	s.Subscribe = err == nil && !replies[0].IsError()
	return err
}
