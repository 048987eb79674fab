package dumpconv

import (
	"hash/maphash"
	"slices"

	"clusternode/arena"
	"clusternode/object"
	"clusternode/rdb"
)

// Converter writes payloads anew for nodes that do not know their form. It is not safe for concurrent use.
type Converter struct {
	pool  *arena.Pool
	space *object.Space
}

// NewConverter returns a Converter, which must be closed.
func NewConverter() *Converter {
	pool := arena.NewPool(arena.PoolOptions{})
	return &Converter{pool, object.NewSpace(arena.New(pool), maphash.MakeSeed())}
}

// Close frees its memory.
func (f *Converter) Close() { f.pool.Close() }

// Fit returns the payload in one of the versions, or nil if the value has no such encoding. If reduced is true, it is
// a stream that has lost the state that only Redis 8.8 has, see rdb.Options.PlainStreams.
func (f *Converter) Fit(payload []byte, versions []int) (fitting []byte, reduced bool) {
	if slices.Contains(versions, rdb.PayloadVersion(payload)) {
		return payload, false
	}
	if fitting = f.rewrite(payload, versions, rdb.Options{}, rdb.Options{Old: true}, rdb.Options{Valkey: true}); fitting != nil {
		return fitting, false
	}
	fitting = f.rewrite(payload, versions, rdb.Options{PlainStreams: true}, rdb.Options{PlainStreams: true, Old: true})
	return fitting, fitting != nil
}

// rewrite encodes a payload with the first of some options that gives one of the versions.
func (f *Converter) rewrite(payload []byte, versions []int, options ...rdb.Options) []byte {
	r, err := rdb.OpenPayload(payload, true)
	if err != nil {
		return nil
	}
	v, err := r.Value(f.space, &rdb.DefaultLimits)
	if err != nil {
		return nil
	}
	defer v.Free(f.space)
	for _, o := range options {
		o.Compress = true
		fitting := rdb.AppendPayload(nil, f.space, v, o)
		if slices.Contains(versions, rdb.PayloadVersion(fitting)) {
			return fitting
		}
	}
	return nil
}
