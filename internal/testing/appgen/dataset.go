package appgen

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"time"
)

type kind string

const (
	stringKind   kind = "strings"
	hashKind     kind = "hashes"
	fieldTTLKind kind = "hashes with field TTLs"
	listKind     kind = "lists"
	streamKind   kind = "streams"
	setKind      kind = "sets"
	zsetKind     kind = "sorted sets"
)

// overhead is the assumed cost of a key or an element beyond its value, in bytes.
const overhead = 48

// dataset is a family of keys with one type and purpose. It consists of records. A record is what one command writes:
// a string, or several elements of a collection. Each client has its own records, so the order in which a server
// serves the clients does not change the data.
type dataset struct {
	kind    kind
	records int  // per client, at the end of growth
	keys    int  // per client; the records are dealt to them in turn
	width   int  // elements per record
	large   bool // the clients of a database share one key
	sizes   sizes
	shift   float64 // the factor on the sizes after growth
	skew    int     // a uniform number is raised to this power to choose a record
	tags    int     // the number of hash tags

	keyTTL, fieldTTL ttl

	deleted   float64 // the share that the deletion phase removes
	wholeKeys bool    // the deletion phase removes keys instead of elements
}

// ttl is a uniform distribution of TTLs. The zero value means no TTL.
type ttl struct{ low, high time.Duration }

var (
	longTTLs  = []ttl{{24 * time.Hour, 24 * time.Hour}, {time.Hour, 24 * time.Hour}}
	shortTTLs = []ttl{{time.Second, time.Second}, {200 * time.Millisecond, maxShortTTL}}
)

func (t ttl) isSet() bool { return t.high > 0 }
func (t ttl) short() bool { return t.isSet() && t.high <= maxShortTTL }

func (t ttl) drawMillis(rng *rand.Rand) int {
	return int(t.low.Milliseconds() + rng.Int64N((t.high-t.low).Milliseconds()+1))
}

func (t ttl) String() string {
	return when(t.low != t.high, "%g-", t.low.Seconds()) + fmt.Sprintf("%g s", t.high.Seconds())
}

// drawDataset draws everything except the numbers and sizes of records.
func drawDataset(rng *rand.Rand, policy string, mayExpire bool) dataset {
	d := dataset{
		kind:      pick(rng, stringKind, stringKind, stringKind, stringKind, stringKind, hashKind, hashKind, fieldTTLKind, fieldTTLKind, listKind, streamKind, setKind, zsetKind),
		width:     1,
		shift:     pick(rng, 0.3, 0.6, 1.5, 2.5),
		skew:      pick(rng, 1, 2, 4, 8),
		tags:      pick(rng, 0, 0, 0, 1, 1, 1, 8, 1000),
		deleted:   between(rng, 0.1, 0.7),
		wholeKeys: rng.Float64() < 0.3,
	}
	d.sizes.sigma = pick(rng, 0, 0.5, 1, 1.3)
	// With eviction, the result would depend on whether a server happens to evict the large key.
	d.large = d.kind != stringKind && policy == "noeviction" && rng.Float64() < 0.3
	d.wholeKeys = d.wholeKeys && !d.large
	d.drawTTLs(rng, strings.HasPrefix(policy, "volatile"), mayExpire)
	return d
}

func (d *dataset) drawAmounts(rng *rand.Rand) {
	d.records = logUniform(rng, 10_000, 200_000) / Clients
	switch d.kind {
	case stringKind:
		d.sizes.median = logUniform(rng, 30, 6000)
	case setKind, zsetKind:
		d.sizes.median = logUniform(rng, 12, 120)
	default:
		d.sizes.median = logUniform(rng, 12, 1000)
	}
	if d.kind != stringKind {
		d.width = pick(rng, 1, 2, 4, 8)
	}
	switch {
	case d.large:
		d.keys = 1
	case d.kind == stringKind || d.keyTTL.short():
		d.keys = d.records
	default:
		d.keys = d.records / logUniform(rng, 1, 100)
	}
}

func (d *dataset) drawTTLs(rng *rand.Rand, required, mayExpire bool) {
	if rng.Float64() < 0.5 || required {
		d.keyTTL = pick(rng, longTTLs...)
	}
	short := mayExpire && rng.Float64() < 0.6
	switch {
	case d.kind == fieldTTLKind && short:
		d.fieldTTL = pick(rng, shortTTLs...)
	case d.kind == fieldTTLKind:
		d.fieldTTL = pick(rng, longTTLs...)
	case short && !d.large && !d.appends():
		d.keyTTL = pick(rng, shortTTLs...)
	}
}

// shortLived reports whether the records expire during the run. Such a data set gets new records in all phases.
func (d *dataset) shortLived() bool { return d.keyTTL.short() || d.fieldTTL.short() }

func (d *dataset) appends() bool    { return d.kind == listKind || d.kind == streamKind }
func (d *dataset) hasMembers() bool { return d.kind == setKind || d.kind == zsetKind }

func (d *dataset) requestsPerWrite() int {
	if d.kind != stringKind && d.keyTTL.isSet() {
		return 2
	}
	return 1
}

// bytesIn estimates what the clients write in a period, with the sizes multiplied by scale.
func (d *dataset) bytesIn(period time.Duration, scale float64) float64 {
	return float64(Clients*d.records*d.width) * (d.sizes.mean()*scale + overhead) * period.Seconds() / growth.Seconds()
}

func (d *dataset) writtenBytes() float64 {
	if d.shortLived() {
		return d.bytesIn(growth, 1) + d.bytesIn(change+deletion, d.shift)
	}
	return d.bytesIn(growth, 1) + d.bytesIn(change, d.shift)
}

// peakBytes estimates the largest amount of live data without eviction.
func (d *dataset) peakBytes() float64 {
	switch {
	case d.keyTTL.short():
		return d.bytesIn((d.keyTTL.low+d.keyTTL.high)/2, max(d.shift, 1))
	case d.fieldTTL.short():
		lasting := d.bytesIn(growth, 1) * float64(d.keys) / float64(d.records)
		return lasting + d.bytesIn((d.fieldTTL.low+d.fieldTTL.high)/2, max(d.shift, 1))
	case d.appends():
		return d.writtenBytes()
	case d.hasMembers():
		return d.bytesIn(growth, 1) + d.bytesIn(change/2, d.shift)
	}
	return d.bytesIn(growth, max(d.shift, 1))
}

func (d *dataset) String() string {
	text := fmt.Sprintf("%d %s (", Clients*d.keys, d.kind)
	if d.large {
		text = fmt.Sprintf("large %s (", d.kind)
	}
	text += when(d.kind != stringKind, "%dk elements, ", Clients*d.records*d.width/1000)
	text += fmt.Sprintf("%d B, sigma %g, then x%g", d.sizes.median, d.sizes.sigma, d.shift)
	text += when(d.keyTTL.isSet(), ", TTL %s", d.keyTTL) + when(d.fieldTTL.isSet(), ", field TTL %s", d.fieldTTL)
	text += when(d.tags == 1, ", one tag") + when(d.tags > 1, ", %d tags", d.tags)
	return text + when(!d.shortLived(), ", skew %d, %.0f%% deleted", d.skew, 100*d.deleted) + ")"
}
