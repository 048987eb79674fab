package datasync

import (
	"cmp"
	"slices"
	"strconv"

	"clusternode/internal/admin/client"
	"clusternode/resp"
)

// No command sets a whole stream. Its entries are added, and its pending entries are claimed. XCLAIM needs the entry,
// so one that is pending but deleted is added as a placeholder, and deleted again afterwards.

// streamCopy is a stream that is being copied without DUMP.
type streamCopy struct {
	*copier
	name         string
	pending      []client.StreamID // in any group, ascending, and not yet passed
	placeholders []client.StreamID
	first, last  client.StreamID // of the real entries, and of all that were added
	length       int64
}

func (k *copier) copyStream(key string) error {
	s := &streamCopy{copier: k, name: key}
	groups, err := k.ask("XINFO", "GROUPS", key)
	for i := 0; i < len(groups.Elems) && err == nil; i++ {
		err = s.eachPending(groups.Elems[i], func(id client.StreamID, _ []resp.Value) error {
			s.pending = append(s.pending, id)
			return nil
		})
	}
	if err != nil {
		return err
	}
	slices.SortFunc(s.pending, client.StreamID.Compare)
	s.pending = slices.Compact(s.pending)
	const anyGroup = "sync" // This makes an empty stream.
	if err := cmp.Or(k.remove(key), s.group("CREATE", anyGroup, "0", "MKSTREAM"), s.group("DESTROY", anyGroup), s.copyEntries()); err != nil {
		return err
	}
	for _, group := range groups.Elems {
		if err := s.copyGroup(group); err != nil {
			return err
		}
	}
	err = cmp.Or(s.removePlaceholders(), s.copyCounters())
	for i := 0; i < len(groups.Elems) && err == nil; i++ { // Newer servers limit entries-read to entries-added.
		group := client.FieldTexts(groups.Elems[i])
		if read := group["entries-read"]; read != "" {
			err = s.group("SETID", group["name"], group["last-delivered-id"], "ENTRIESREAD", read)
		}
	}
	return err
}

func (s *streamCopy) group(subcommand string, args ...string) error {
	l, err := s.out.command("xgroup", s.key, int64(2+len(args)))
	if err != nil {
		return err
	}
	for _, arg := range append([]string{subcommand, s.name}, args...) {
		l.text(arg)
	}
	return nil
}

// eachItem calls f for the entries of a range command, with their IDs and their other parts.
func (s *streamCopy) eachItem(command func(start, count string) []string, parts int, f func(client.StreamID, []resp.Value) error) error {
	for start, count := "-", firstPageElements; ; {
		page, err := s.ask(command(start, strconv.Itoa(count))...)
		if err != nil {
			return err
		}
		var bytes int64
		var id client.StreamID
		for _, item := range page.Elems {
			ok := len(item.Elems) == 1+parts
			if ok {
				id, ok = client.ParseStreamID(item.Elems[0].Str)
			}
			if !ok {
				return s.unexpected("the request for a page of a stream")
			}
			bytes += s.spendOn(client.ElementTexts(item.Elems[1]))
			if err := f(id, item.Elems[1:]); err != nil {
				return err
			}
		}
		s.throttle.spend(len(page.Elems)/4, 0)
		next, more := id.Next()
		if !more || len(page.Elems) < count {
			return nil
		}
		start, count = next.String(), nextCount(count, bytes)
		if err := s.pace(); err != nil {
			return err
		}
	}
}

func (s *streamCopy) eachPending(group resp.Value, f func(client.StreamID, []resp.Value) error) error {
	return s.eachItem(func(start, count string) []string {
		return []string{"XPENDING", s.name, client.FieldOf(group, "name"), start, "+", count}
	}, 3, f)
}

func (s *streamCopy) copyEntries() error {
	read := func(start, count string) []string { return []string{"XRANGE", s.name, start, "+", "COUNT", count} }
	err := s.eachItem(read, 1, func(id client.StreamID, parts []resp.Value) error {
		if err := s.addPlaceholders(&id); err != nil {
			return err
		}
		s.length++
		if s.length == 1 {
			s.first = id
		}
		s.last = id
		return s.write("xadd", append([]string{id.String()}, client.ElementTexts(parts[0])...)...)
	})
	if err != nil {
		return err
	}
	return s.addPlaceholders(nil)
}

// addPlaceholders passes the pending IDs up to that of the next entry, or all if there is none.
func (s *streamCopy) addPlaceholders(next *client.StreamID) error {
	for ; len(s.pending) > 0 && (next == nil || s.pending[0].Compare(*next) <= 0); s.pending = s.pending[1:] {
		id := s.pending[0]
		if next != nil && id == *next {
			continue
		}
		s.placeholders, s.last = append(s.placeholders, id), id
		if err := s.write("xadd", id.String(), "", ""); err != nil {
			return err
		}
	}
	return nil
}

func (s *streamCopy) copyGroup(group resp.Value) error {
	name := client.FieldOf(group, "name")
	if err := s.group("CREATE", name, client.FieldOf(group, "last-delivered-id")); err != nil {
		return err
	}
	consumers, err := s.ask("XINFO", "CONSUMERS", s.name, name)
	for i := 0; i < len(consumers.Elems) && err == nil; i++ {
		err = s.group("CREATECONSUMER", name, client.FieldOf(consumers.Elems[i], "name"))
	}
	if err != nil {
		return err
	}
	return s.eachPending(group, func(id client.StreamID, parts []resp.Value) error {
		consumer, idle, deliveries := parts[0].Str, parts[1].Str, parts[2].Str
		if idle == "-1" && consumer == "" && s.target.has("xnack") {
			return s.write("xnack", name, "FAIL", "IDS", "1", id.String(), "RETRYCOUNT", deliveries, "FORCE")
		}
		return s.write("xclaim", name, consumer, "0", id.String(), "IDLE", idle, "RETRYCOUNT", deliveries, "FORCE", "JUSTID")
	})
}

// removePlaceholders trims where it can, because XDEL sets max-deleted-entry-id, which XSETID cannot reset.
func (s *streamCopy) removePlaceholders() error {
	switch {
	case len(s.placeholders) == 0:
		return nil
	case s.length == 0:
		return s.write("xtrim", "MAXLEN", "0")
	}
	err := s.write("xtrim", "MINID", s.first.String())
	for i := 0; i < len(s.placeholders) && err == nil; i++ {
		if id := s.placeholders[i]; id.Compare(s.first) > 0 {
			err = s.write("xdel", id.String())
		}
	}
	return err
}

// copyCounters keeps them within what the target accepts, because the stream may have been replaced meanwhile.
func (s *streamCopy) copyCounters() error {
	info, err := s.ask("XINFO", "STREAM", s.name)
	if err != nil {
		return err
	}
	last, _ := client.ParseStreamID(client.FieldOf(info, "last-generated-id"))
	if last.Compare(s.last) < 0 {
		return errChanged
	}
	set := []string{last.String()}
	if added := client.Field(info, "entries-added"); added.Str != "" { // since Redis 7.0
		set = append(set, "ENTRIESADDED", strconv.FormatInt(max(client.IntegerOf(added), s.length), 10), "MAXDELETEDID", client.FieldOf(info, "max-deleted-entry-id"))
	}
	if err := s.write("xsetid", set...); err != nil {
		return err
	}
	if client.IntegerOf(client.Field(info, "iids-tracked")) > 0 {
		s.host.Differs(unreadableRecords, s.key)
	}
	if duration := client.FieldOf(info, "idmp-duration"); duration != "" && s.target.has("xcfgset") {
		return s.write("xcfgset", "IDMP-DURATION", duration, "IDMP-MAXSIZE", client.FieldOf(info, "idmp-maxsize"))
	}
	return nil
}
