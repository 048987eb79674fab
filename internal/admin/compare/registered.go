package compare

import (
	"errors"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/dumpconv"
	"clusternode/internal/datatype"
	"clusternode/rdb"
	"clusternode/resp"
)

// readRegistered reads a value of a registered type with DUMP. Equal values may have different payloads, so it
// decodes the payload and hashes what the type puts into a digest.
func (r *keyReader) readRegistered(want *datatype.Type) {
	r.request(pageWeight, keepAll, []string{"DUMP", r.key}, func(v resp.Value, _ int) error {
		if v.Null {
			r.sum.torn = true
			return nil
		}
		if r.p.decoder == nil {
			r.p.decoder = dumpconv.NewConverter()
		}
		got, err := r.p.decoder.Digest([]byte(v.Str), &contentDigest{sum: &r.sum.value})
		switch {
		case errors.Is(err, rdb.ErrCorrupt), errors.Is(err, rdb.ErrPayload): // another server's format
			r.sum.unsupported = true
		case err != nil:
			return err
		case got != want:
			r.sum.torn = true
		case got.Name == "TSDB-TYPE":
			r.readRules()
		}
		return nil
	})
}

// readRules adds the compaction rules of a time series, which the DUMP payloads of Redis lack.
func (r *keyReader) readRules() {
	r.request(1, keepAll, []string{"TS.INFO", r.key}, func(v resp.Value, _ int) error {
		for _, rule := range client.ParseSeriesLinks(v).Rules {
			r.sum.value.add(-1, rule.Destination, rule.Aggregator, rule.Duration, rule.Alignment)
		}
		return nil
	})
}

// contentDigest implements datatype.Digest.
type contentDigest struct {
	sum      *contentHash
	position int64
}

func (d *contentDigest) Mix(element []byte) {
	d.position++
	d.sum.add(d.position, string(element))
}

// Add includes the position, so that a pair cannot move past an ordered element, as in DEBUG DIGEST.
func (d *contentDigest) Add(name, value []byte) { d.sum.add(d.position, string(name), string(value)) }

// AcrossServers asks a type to leave out what differs between servers that ran the same commands.
func (*contentDigest) AcrossServers() {}
