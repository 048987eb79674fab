package proxy

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"time"

	"clusternode/resp"
	"clusternode/slots"
)

// Clients send INFO when they connect, and SCRIPT LOAD before they run a script. If those failed with a lost shard, the
// clients could not use the other shards either. So one primary answers them. It copies scripts to all nodes, as it
// does for a pinned database.

// onAllShards is fanOut, unless a shard is lost and the command can do without it.
func (s *session) onAllShards(c call) error {
	err := s.fanOut(c)
	if !s.lacksShard(err) {
		return err
	}
	one := request{raw: c.raw, slot: s.defaultSlot()}
	switch c.spec.FullName() {
	case "script|load", "script|exists":
		return s.run(&one)
	case "info":
		one.result = new([]byte)
		if err := s.run(&one); err != nil {
			return err
		}
		writeInfoWithoutTotals(s.w, *one.result)
		return nil
	}
	return err
}

// lacksShard reports whether an attempt has failed for a shard that is not worth another one.
func (t *router) lacksShard(err error) bool {
	unusable, ok := errors.AsType[*unusableError](err)
	if !ok || !strings.HasPrefix(unusable.reply, "CLUSTERDOWN ") {
		return false
	}
	lastAttempt := !t.retryUntil.IsZero() && time.Until(t.retryUntil) < maxPause
	return unusable.final || lastAttempt || t.routes.view.Table.Assigned() < slots.Count
}

// sectionsOfTotals have nothing but the totals of all shards.
var sectionsOfTotals = []string{"Stats", "Commandstats", "Errorstats", "Latencystats", "Keyspace"}

// writeInfoWithoutTotals writes one shard's INFO of a sharded tenant without what mergeInfo would combine. It leaves
// out the titles too, because an empty section means zero.
func writeInfoWithoutTotals(w *resp.Writer, reply []byte) {
	if errorText(reply) != "" {
		w.Raw(reply)
		return
	}
	var kept []byte
	var skips, incomplete bool
	for line := range strings.Lines(infoText(reply)) {
		if title, ok := strings.CutPrefix(line, "# "); ok {
			skips = slices.Contains(sectionsOfTotals, strings.TrimSpace(title))
		}
		name, _, _ := strings.Cut(line, ":")
		if skips || combinerOf(strings.TrimSuffix(name, "_human")) != nil {
			incomplete = true
		} else {
			kept = append(kept, line...)
		}
	}
	if incomplete && len(kept) == 0 {
		w.Error(errNotAllShards.reply)
		return
	}
	at := len(w.Buf)
	if w.Buf = append(w.Buf, kept...); incomplete {
		w.Buf = append(bytes.TrimRight(w.Buf, "\r\n"), "\r\n\r\n# Shards\r\ntotals_omitted:1\r\n"...)
	}
	w.WrapText(at, true)
}
