package compare

import (
	"strconv"

	"clusternode/internal/admin/client"
	"clusternode/resp"
)

// readStream leaves out what depends on a server's clock: idle times and the IDs that idempotent
// XADD remembers. It also leaves out lag, which versions derive differently from the same data.
func (r *keyReader) readStream(first page) {
	r.requestPage(first, keepNone, []string{"XINFO", "STREAM", r.key}, func(v resp.Value, _ int) error {
		r.sum.lastID.add(0, client.FieldOf(v, "last-generated-id"))
		if added := client.FieldOf(v, "entries-added"); added != "" {
			r.sum.counters.add(0, client.FieldOf(v, "max-deleted-entry-id"), added)
		}
		r.sum.idmp = [2]string{client.FieldOf(v, "idmp-duration"), client.FieldOf(v, "idmp-maxsize")}
		return nil
	})
	r.readEntries("-", first)
	r.request(1, keepAll, []string{"XINFO", "GROUPS", r.key}, func(v resp.Value, _ int) error {
		for _, group := range v.Elems {
			name := client.FieldOf(group, "name")
			r.sum.groups.add(0, "group", name, client.FieldOf(group, "last-delivered-id"))
			r.sum.entriesRead.add(0, name, client.FieldOf(group, "entries-read"))
			r.readConsumers(name)
			r.readPending(name, "-", page{firstPageElements, 1, false})
		}
		return nil
	})
}

// after returns the start of the range that follows an ID. ok is false if there is none.
func after(id string) (start string, ok bool) {
	parsed, valid := client.ParseStreamID(id)
	next, ok := parsed.Next()
	return next.String(), valid && ok
}

func (r *keyReader) readEntries(start string, p page) {
	r.requestPage(p, keepNone, []string{"XRANGE", r.key, start, "+", "COUNT", strconv.Itoa(p.count)}, func(v resp.Value, size int) error {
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
		if next, ok := after(id); ok && len(v.Elems) == p.count {
			r.readEntries(next, p.next(size))
		}
		return nil
	})
}

func (r *keyReader) readConsumers(group string) {
	r.request(1, keepNone, []string{"XINFO", "CONSUMERS", r.key, group}, func(v resp.Value, _ int) error {
		for _, consumer := range v.Elems {
			r.sum.consumers.add(0, group, client.FieldOf(consumer, "name"))
		}
		return nil
	})
}

func (r *keyReader) readPending(group, start string, p page) {
	r.requestPage(p, keepNone, []string{"XPENDING", r.key, group, start, "+", strconv.Itoa(p.count)}, func(v resp.Value, size int) error {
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
		if next, ok := after(id); ok && len(v.Elems) == p.count {
			r.readPending(group, next, p.next(size))
		}
		return nil
	})
}
