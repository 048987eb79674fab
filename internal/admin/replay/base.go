package replay

import (
	"errors"
	"fmt"
	"io"
	"strconv"

	"clusternode/internal/search/catalog"
	"clusternode/object"
	"clusternode/rdb"
	"clusternode/slots"
)

// origins follows FLUSHALL, FLUSHDB and SWAPDB for the keys that the stream does not use.
type origins struct {
	flushed bool        // by FLUSHALL, which leaves tenants alone
	changed map[int]int // for a database, the base's database whose keys it has now
}

const noOrigin = -1

func (o *origins) of(db int) int {
	if origin, ok := o.changed[db]; ok {
		return origin
	}
	return db
}

func (o *origins) swap(a, b int) { o.changed[a], o.changed[b] = o.of(b), o.of(a) }

// destination returns where a database of the base is now. ok is false if it was flushed.
func (o *origins) destination(base int) (db int, ok bool) {
	if o.of(base) == base {
		return base, true
	}
	for db, origin := range o.changed {
		if origin == base {
			return db, true
		}
	}
	return 0, false
}

// readBase divides the keys of the base between the journal and an RDB file. It follows readStream.
func (j *job) readBase() (err error) {
	unused := newCopier(j.Dir)
	j.files = append(j.files, unused.file.Name())
	in := rdb.NewFileReader(j.Base)
	in.SetChecksum(j.LoadAll) // The objects have checksums too.
	db, survives := j.origins.destination(0)
	var payload []byte
	for err == nil && j.ctx.Err() == nil {
		var it rdb.Item
		if it, err = in.Next(); err == io.EOF {
			if j.Standalone {
				unused.buf = j.indexes.appendAux(unused.buf)
			}
			return unused.finish(in.Version())
		}
		switch {
		case err != nil:
		case !validDB(it.DB):
			err = fmt.Errorf("database %d is out of range", it.DB)
		case it.Kind == rdb.ItemDB:
			db, survives = j.origins.destination(it.DB)
		case it.Kind == rdb.ItemAux && string(it.Name) == catalog.AuxName:
			j.indexes.base = string(it.Text)
		case it.Kind == rdb.ItemFunction:
			w := j.begin("FUNCTION", 2)
			w.BulkString("LOAD")
			w.Bulk(it.Text)
			err = j.snapshot.add(record{unit: functionsUnit}, w.Buf)
		case it.Kind == rdb.ItemKey && j.covers(it.DB) && (!j.origins.flushed || slots.TenantOf(it.DB) != 0):
			k := identify(j.Pinning, it.DB, it.Name)
			replayed := j.LoadAll || j.groups.uses(k) || j.linking && it.MayLink
			if !j.Slots.Has(k.slot) || !replayed && !survives {
				continue
			}
			if !replayed {
				it.DB = db
				err = unused.keys.Add(in, it)
			} else if it.Type == object.TypeString && !it.HasExpire && j.Memory == 0 { // Its decoded size is not known yet.
				err = j.recreateString(k, it, in)
			} else if payload, err = in.Payload(payload[:0], j.maxValue); err == nil {
				err = j.recreate(k, it, payload)
			} else if errors.Is(err, rdb.ErrTooLong) {
				err = j.tooLong(fmt.Sprintf("the value of %.100q", it.Name))
			}
		}
	}
	return errors.Join(err, j.ctx.Err())
}

// recreateString writes SET, which takes half as long as RESTORE.
func (j *job) recreateString(k keyID, it rdb.Item, in *rdb.FileReader) error {
	v, err := in.Value(nil, &rdb.DefaultLimits)
	if err != nil {
		return err
	}
	w := j.begin("SET", 2)
	w.Bulk(it.Name)
	w.Bulk(v.Bytes)
	return j.snapshot.add(record{unit: k.unit(), db: it.DB}, w.Buf)
}

var restoreEnd = []byte("\r\n$6\r\nABSTTL\r\n")

// recreate writes the RESTORE command for a key of the base.
func (j *job) recreate(k keyID, it rdb.Item, payload []byte) error {
	if it.MayLink {
		if err := j.joinLinked(k, it.DB, payload); err != nil {
			return err
		}
	}
	w := j.begin("RESTORE", 4)
	w.Bulk(it.Name)
	if it.HasExpire {
		w.BulkInt(max(it.ExpireAt, 1)) // 0 would mean no expiration
	} else {
		w.BulkInt(0)
	}
	w.Buf = strconv.AppendInt(append(w.Buf, '$'), int64(len(payload)), 10)
	w.Buf = append(w.Buf, "\r\n"...)
	return j.snapshot.add(record{unit: k.unit(), db: it.DB}, w.Buf, payload, restoreEnd)
}
