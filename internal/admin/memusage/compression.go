package memusage

import (
	"errors"
	"maps"
	"math/rand/v2"
	"slices"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/savings"
	"clusternode/internal/admin/topology"
)

// mostValues bounds the values that are read from all nodes together.
const mostValues = 10_000

// reportCompression adds up the saving of the nodes that compress, and estimates that of the others.
func reportCompression(v *topology.View, surveys []*survey, o Options) *savings.Report {
	r := new(savings.Report)
	var plain []*survey
	for _, s := range surveys {
		keys := client.InfoNumber(s.info, "compressed_keys")
		switch {
		case !s.analyzed:
		case keys == 0 && !s.node.Compresses():
			plain = append(plain, s)
		case o.Tenant != "":
			return &savings.Report{Omitted: "the nodes report their saving only for all tenants together"}
		default:
			r.CompressedKeys += keys
			r.Saved += topology.CompressionSaving(s.info)
		}
	}
	if len(plain) == 0 || !o.ReadValues {
		return r
	}
	saving, err := estimateSaving(v, plain)
	if err != nil {
		r.Omitted = err.Error()
		return r
	}
	var memory float64
	for _, s := range plain {
		memory += s.keyBytes()
	}
	r.SetEstimate(saving, int64(memory))
	return r
}

func estimateSaving(v *topology.View, surveys []*survey) (saving int64, err error) {
	estimator := savings.NewEstimator(2 * savings.SampleBytes) // Each node keeps to its part only on average.
	readers := map[*topology.Node]*valueReader{}
	for _, s := range surveys {
		if client.InfoField(s.info, "mem_allocator") != "arena" { // Its MEMORY USAGE does not bound a reply to DUMP.
			return 0, errors.New("the nodes run Redis or Valkey; use cluster assess")
		}
		readers[s.node] = &valueReader{survey: s, estimator: estimator, nodes: len(surveys)}
	}
	_ = v.Each(slices.Collect(maps.Keys(readers)), func(n *topology.Node) error { // Each reader has its error.
		readers[n].failure = readers[n].read()
		return nil
	})
	for _, r := range readers {
		if r.failure != nil {
			return 0, r.failure
		}
	}
	shares := estimator.Shares()
	for n, r := range readers {
		saving += int64(shares[n.Addr] * r.candidateBytes)
	}
	return saving, nil
}

// valueReader reads the values of a part of one node's sample.
type valueReader struct {
	*survey
	estimator *savings.Estimator
	nodes     int // that share the bounds

	candidateBytes float64 // of the node's keys that may be compressible
	failure        error
}

func (r *valueReader) read() error {
	c := r.node.Conn
	limits := savings.ReadLimits(c)
	var candidates []sample
	var bytes float64
	for _, key := range r.samples {
		if !key.shortened && limits.MayCompress(key.typ, key.bytes) {
			candidates = append(candidates, key)
			bytes += float64(key.bytes)
			r.candidateBytes += key.standsFor.bytes
		}
	}
	if r.candidateBytes*float64(r.nodes) < savings.LeastWorthwhile {
		return nil
	}
	if _, err := c.Do("CLIENT", "NO-TOUCH", "ON"); client.ErrorReply(err) != "" {
		return errors.New("the user may not run CLIENT NO-TOUCH and DUMP, which a sample of the values needs")
	}
	if r.node.Replica() {
		if _, err := c.Do("READONLY"); err != nil {
			return err
		}
	}
	chance := min(savings.SampleBytes/bytes, mostValues/float64(len(candidates))) / float64(r.nodes)
	byDB := map[int][]sample{}
	for _, key := range candidates {
		if rand.Float64() < chance {
			byDB[key.db] = append(byDB[key.db], key)
		}
	}
	for db, chosen := range byDB {
		keys := make([]savings.Key, len(chosen))
		for i, key := range chosen {
			keys[i] = savings.Key{Name: key.name, Memory: key.bytes, HasTTL: key.volatile}
		}
		add := func(i int, v savings.Value) bool {
			r.estimator.Add(savings.Place{Node: r.node.Addr, DB: db}, v, chosen[i].standsFor.keys/min(chance, 1))
			return true
		}
		if err := r.node.InDatabase(db, func() error { return savings.Dump(c, limits, keys, add) }); err != nil {
			return err
		}
	}
	return nil
}
