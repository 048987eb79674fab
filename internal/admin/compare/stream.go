package compare

import (
	"strconv"

	"clusternode/resp"
)

// readStream leaves out what depends on a server's clock: idle times and the IDs that idempotent
// XADD remembers. It also leaves out lag, which versions derive differently from the same data.
func (r *keyReader) readStream() {
	r.request(1, keepNone, []string{"XINFO", "STREAM", r.key}, func(v resp.Value, _ int) error {
		r.sum.streamIDs.add(0, MapField(v, "last-generated-id"), MapField(v, "max-deleted-entry-id"), MapField(v, "entries-added"))
		r.sum.idmp = [2]string{MapField(v, "idmp-duration"), MapField(v, "idmp-maxsize")}
		return nil
	})
	r.readEntries("-", firstPage)
	r.request(1, keepAll, []string{"XINFO", "GROUPS", r.key}, func(v resp.Value, _ int) error {
		for _, group := range v.Elems {
			name := MapField(group, "name")
			r.sum.groups.add(0, "group", name, MapField(group, "last-delivered-id"))
			r.sum.entriesRead.add(0, name, MapField(group, "entries-read"))
			r.readConsumers(name)
			r.readPending(name, "-", firstPage)
		}
		return nil
	})
}

// MapField returns a value of a RESP2 map.
func MapField(v resp.Value, name string) string {
	for i := 1; i < len(v.Elems); i += 2 {
		if v.Elems[i-1].Str == name {
			return v.Elems[i].Str
		}
	}
	return ""
}

// lastStreamID has no successor, so a range cannot start after it.
const lastStreamID = "18446744073709551615-18446744073709551615"

func (r *keyReader) readEntries(start string, p page) {
	r.request(p.weight, keepNone, []string{"XRANGE", r.key, start, "+", "COUNT", strconv.Itoa(p.count)}, func(v resp.Value, size int) error {
		var id string
		for _, entry := range v.Elems {
			if len(entry.Elems) != 2 {
				return errUnexpectedReply
			}
			id = entry.Elems[0].Str
			for i, e := range entry.Elems[1].Elems {
				r.sum.value.add(int64(i), id, e.Str)
			}
			r.sum.size++
		}
		if len(v.Elems) == p.count && id != lastStreamID {
			r.readEntries("("+id, p.next(size))
		}
		return nil
	})
}

func (r *keyReader) readConsumers(group string) {
	r.request(1, keepNone, []string{"XINFO", "CONSUMERS", r.key, group}, func(v resp.Value, _ int) error {
		for _, consumer := range v.Elems {
			r.sum.consumers.add(0, group, MapField(consumer, "name"))
		}
		return nil
	})
}

func (r *keyReader) readPending(group, start string, p page) {
	r.request(p.weight, keepNone, []string{"XPENDING", r.key, group, start, "+", strconv.Itoa(p.count)}, func(v resp.Value, size int) error {
		var id string
		for _, entry := range v.Elems {
			if len(entry.Elems) != 4 {
				return errUnexpectedReply
			}
			id = entry.Elems[0].Str
			consumer, deliveries := entry.Elems[1].Str, entry.Elems[3].Str
			r.sum.groups.add(0, "pending", group, id, consumer)
			r.sum.deliveries.add(0, group, id, deliveries)
		}
		if len(v.Elems) == p.count && id != lastStreamID {
			r.readPending(group, "("+id, p.next(size))
		}
		return nil
	})
}
