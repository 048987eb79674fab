package compare

import (
	"errors"
	"math"
	"strconv"
	"time"

	"clusternode/internal/admin/allowed"
	"clusternode/internal/admin/client"
	"clusternode/internal/datatype"
	"clusternode/internal/encoding/hll"
	"clusternode/resp"
)

// Values are read in pages. The first is small, because it is requested for many keys at once.
const (
	firstPageBytes    = 32 << 10 // holds any HyperLogLog
	pageBytes         = 1 << 20
	firstPageElements = 64
	maxPageElements   = 4096
)

var errUnexpectedReply = errors.New("unexpected reply")

// keyReader fills the summary of one key with read commands. DUMP would depend on the encoding and on the RDB version.
type keyReader struct {
	p     *readPipeline
	key   string
	sum   *keySummary
	reads allowed.Reads
	// relativeTTL reads PTTL, which all versions have, and does not depend on the server's clock.
	relativeTTL bool
	// horizon is the time up to which expiring hash fields are left out, or 0.
	horizon int64
}

// page is how much of a value one request asks for.
type page struct {
	count, weight int
	first         bool
}

// next returns the page that follows one whose reply had size bytes.
func (p page) next(size int) page {
	return page{max(1, min(p.count*pageBytes/max(size, 1), p.count*4, maxPageElements)), pageWeight, false}
}

func (r *keyReader) request(weight int, keep keepPolicy, args []string, then func(v resp.Value, size int) error) {
	r.requestPage(page{weight: weight}, keep, args, then)
}

func (r *keyReader) requestPage(p page, keep keepPolicy, args []string, then func(v resp.Value, size int) error) {
	r.p.pending = append(r.p.pending, readRequest{args: args, keep: keep, weight: p.weight, first: p.first, sum: r.sum, then: then})
}

// withFirstPage chooses that of a collection by its size, because the server buffers all replies, and may evict keys
// to make room for them.
func (r *keyReader) withFirstPage(then func(page)) {
	if !r.reads.MemoryUsage {
		then(page{firstPageElements, 1, true})
		return
	}
	r.request(0, keepNone, []string{"MEMORY", "USAGE", r.key}, func(v resp.Value, _ int) error {
		if size := client.IntegerOf(v); size > pageBytes {
			then(page{1, pageWeight, true})
		} else {
			then(page{firstPageElements, 1 + int(max(size, 0)/weightBytes), true})
		}
		return nil
	})
}

// readType reads only whether the key exists, and its type.
func (r *keyReader) readType() { r.withType(func() {}) }

func (r *keyReader) withType(then func()) {
	r.request(1, keepNone, []string{"TYPE", r.key}, func(v resp.Value, _ int) error {
		if v.Str != "none" {
			r.sum.typ = v.Str
			then()
		}
		return nil
	})
}

// withTTL reads the type and the expiration time.
func (r *keyReader) withTTL(then func()) {
	r.withType(func() {
		var now int64
		command := "PEXPIRETIME"
		if r.relativeTTL || !r.reads.ExpireTime {
			command = "PTTL"
		}
		if command == "PTTL" && !r.relativeTTL {
			r.request(0, keepNone, []string{"TIME"}, func(v resp.Value, _ int) error {
				now = client.Milliseconds(v)
				return nil
			})
		}
		r.request(0, keepNone, []string{command, r.key}, func(v resp.Value, _ int) (err error) {
			if r.relativeTTL {
				now = time.Now().UnixMilli()
			}
			if r.sum.expireAt, err = strconv.ParseInt(v.Str, 10, 64); r.sum.expireAt == -2 {
				r.sum.torn = true
			} else if r.sum.expireAt >= 0 {
				r.sum.expireAt += now
			}
			return err
		})
		then()
	})
}

// readKey reads the whole key.
func (r *keyReader) readKey() {
	r.withTTL(func() {
		switch r.sum.typ {
		case "string":
			r.readString(page{firstPageBytes, 1, true})
		case "list":
			r.withFirstPage(r.readList)
		case "zset":
			r.withFirstPage(r.readSortedSet)
		case "set":
			r.withFirstPage(func(p page) { r.readSet("0", p) })
		case "hash":
			r.withFirstPage(func(p page) { r.readHash("0", p) })
		case "stream":
			r.withFirstPage(r.readStream)
		default:
			if t := datatype.ByName(r.sum.typ); t != nil && r.reads.Dump {
				r.readRegistered(t)
			} else {
				r.sum.unsupported = true
			}
		}
	})
}

// rangeOf returns a command that reads the page after what has been read, by index.
func (r *keyReader) rangeOf(command string, p page) []string {
	return []string{command, r.key, strconv.FormatInt(r.sum.size, 10), strconv.FormatInt(r.sum.size+int64(p.count)-1, 10)}
}

func (r *keyReader) readString(p page) {
	first, keep := r.sum.size == 0, keepNone
	if first {
		keep = keepAll
	}
	r.requestPage(p, keep, r.rangeOf("GETRANGE", p), func(v resp.Value, size int) error {
		if first && size < p.count {
			if registers, ok := hllRegisters(v.Str); ok {
				r.sum.size = hll.Registers
				r.sum.value.add(-1, registers)
				return nil
			}
		}
		r.sum.value.add(r.sum.size, v.Str)
		if r.sum.size += int64(size); size == p.count {
			r.readString(page{pageBytes, pageWeight, false})
		}
		return nil
	})
}

// hllRegisters returns the content of a HyperLogLog, without its encoding and its cached count.
func hllRegisters(value string) (registers string, ok bool) {
	if len(value) < 4 || value[:4] != "HYLL" || !hll.Valid([]byte(value)) {
		return "", false
	}
	var all [hll.Registers]byte
	ok = hll.Merge(&all, []byte(value))
	return string(all[:]), ok
}

func (r *keyReader) readList(p page) {
	r.requestPage(p, keepNone, r.rangeOf("LRANGE", p), func(v resp.Value, size int) error {
		for _, e := range v.Elems {
			r.sum.value.add(r.sum.size, e.Str)
			r.sum.size++
		}
		if len(v.Elems) == p.count {
			r.readList(p.next(size))
		}
		return nil
	})
}

func (r *keyReader) readSortedSet(p page) {
	r.requestPage(p, keepNone, append(r.rangeOf("ZRANGE", p), "WITHSCORES"), func(v resp.Value, size int) error {
		for i := 1; i < len(v.Elems); i += 2 {
			// Versions print the same score differently, and some encodings drop the sign of -0.
			score, err := strconv.ParseFloat(v.Elems[i].Str, 64)
			if err != nil {
				return errUnexpectedReply
			}
			if score == 0 {
				score = 0
			}
			r.sum.value.add(int64(math.Float64bits(score)), v.Elems[i-1].Str)
			r.sum.size++
		}
		if len(v.Elems) == 2*p.count {
			r.readSortedSet(p.next(size))
		}
		return nil
	})
}

// readSet and readHash count an element twice if a scan repeats it. That happens only while
// the table is resized, and the key is then read again like any other that differs.
func (r *keyReader) readSet(cursor string, p page) {
	r.requestPage(p, keepNone, []string{"SSCAN", r.key, cursor, "COUNT", strconv.Itoa(p.count)}, func(v resp.Value, size int) error {
		if len(v.Elems) != 2 {
			return errUnexpectedReply
		}
		for _, e := range v.Elems[1].Elems {
			r.sum.value.add(0, e.Str)
			r.sum.size++
		}
		if cursor := v.Elems[0].Str; cursor != "0" {
			r.readSet(cursor, p.next(size))
		}
		return nil
	})
}

func (r *keyReader) readHash(cursor string, p page) {
	r.requestPage(p, keepFields, []string{"HSCAN", r.key, cursor, "COUNT", strconv.Itoa(p.count)}, func(v resp.Value, size int) error {
		if len(v.Elems) != 2 || len(v.Elems[1].Elems)%2 != 0 {
			return errUnexpectedReply
		}
		cursor, pairs := v.Elems[0].Str, v.Elems[1].Elems
		finish := func(expiries []resp.Value) {
			r.addFields(pairs, expiries)
			switch {
			case cursor != "0":
				r.readHash(cursor, p.next(size))
			case r.sum.size == 0: // All fields have expired, and the server has not removed the key yet.
				*r.sum = keySummary{}
			}
		}
		if !r.reads.FieldTTLs || len(pairs) == 0 {
			finish(nil)
			return nil
		}
		args := []string{"HPEXPIRETIME", r.key, "FIELDS", strconv.Itoa(len(pairs) / 2)}
		for i := 0; i < len(pairs); i += 2 {
			args = append(args, pairs[i].Str)
		}
		r.request(p.weight, keepNone, args, func(v resp.Value, _ int) error {
			if len(v.Elems) != len(pairs)/2 { // Some versions reply so for a missing key.
				r.sum.torn = true
				return nil
			}
			finish(v.Elems)
			return nil
		})
		return nil
	})
}

// addFields adds the fields and values of a hash. expiries is the reply of HPEXPIRETIME, or nil.
func (r *keyReader) addFields(pairs, expiries []resp.Value) {
	for i := 0; i < len(pairs); i += 2 {
		field, expiry := pairs[i].Str, "-1"
		if expiries != nil {
			expiry = expiries[i/2].Str
		}
		if expiry == "-2" || expiry != "-1" && client.IntegerOf(expiries[i/2]) <= r.horizon {
			continue
		}
		if expiry != "-1" {
			r.sum.fieldTTLs.add(0, field, expiry)
		}
		r.sum.value.add(0, field, pairs[i+1].Str)
		r.sum.size++
	}
}
