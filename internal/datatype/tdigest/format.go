package tdigest

import (
	"encoding/binary"
	"math"

	"clusternode/internal/datatype"
)

// Type is the t-digest.
var Type = &datatype.Type{
	Name: "TDIS-TYPE", FlatName: "raw",
	Formats: []datatype.Format{{Module: "TDIS-TYPE", Read: read, Write: write}},
	Rewrite: datatype.RewriteAsRestore,
	Digest:  mix,
}

// mix leaves out the number of merges, which affects no estimate.
func mix(out datatype.Digest, v datatype.Value) {
	d := load(v.Body)
	defer d.release()
	var b []byte
	put := func(numbers ...float64) {
		for _, f := range numbers {
			b = binary.LittleEndian.AppendUint64(b, math.Float64bits(f))
		}
	}
	put(float64(d.compression), d.min, d.max)
	for _, c := range d.centroids {
		put(c.mean, c.weight)
	}
	out.Mix(b)
}

func write(w datatype.Writer, v datatype.Value) {
	d := load(v.Body)
	defer d.release()
	w.Double(float64(d.compression))
	w.Double(d.min)
	w.Double(d.max)
	w.Uint(uint64(d.capacity()))
	w.Uint(uint64(d.count))
	w.Uint(0) // buffered observations
	w.Uint(uint64(d.merges))
	w.Double(d.weight)
	w.Double(0) // their weight
	for _, c := range d.centroids {
		if w.Double(c.mean); !w.More() {
			return
		}
	}
	for _, c := range d.centroids {
		if w.Double(c.weight); !w.More() {
			return
		}
	}
}

func isCount(f, most float64) bool { return f >= 1 && f <= most && f == math.Trunc(f) }

func read(r datatype.Reader, b datatype.Body) error {
	in := datatype.Fields{Reader: r, Name: "t-digest"}
	compression := in.Double()
	if !in.Require(isCount(compression, maxCompression), "invalid compression") {
		return in.Err
	}
	d := newDigest(int64(compression))
	defer d.release()
	d.min, d.max = in.Double(), in.Double()
	in.Between(d.capacity(), d.capacity(), "capacity")
	count := in.Between(0, d.capacity(), "number of centroids")
	buffered := in.Between(0, 1, "number of unmerged observations")
	d.merges = int64(in.Uint())
	d.weight = in.Double()
	in.Require(in.Double() == float64(buffered) && count*buffered == 0, "invalid unmerged weight")
	in.Require(isFinite(d.min) && isFinite(d.max) && (d.min <= d.max) == (count+buffered > 0), "invalid minimum or maximum")
	if d.readCentroids(&in, count); in.Err != nil {
		return in.Err
	}
	if buffered == 1 { // Redis neither merges nor saves a single observation, but it is the minimum
		d.add(centroid{d.min, 1})
		d.flush()
	}
	return d.store(b)
}

func (d *digest) readCentroids(in *datatype.Fields, count int) {
	for len(d.centroids) < count && in.Err == nil {
		mean := in.Double()
		in.Require(isFinite(mean), "invalid mean")
		d.centroids = append(d.centroids, centroid{mean: mean})
	}
	var total float64
	for i := range d.centroids {
		weight := in.Double()
		in.Require(isCount(weight, 2*maxWeight), "invalid weight")
		d.centroids[i].weight = weight
		total += weight
	}
	// Above 2^53, a sum depends on the order of its terms.
	rounded := min(total, d.weight) >= 1<<53 && d.weight <= maxWeight
	in.Require(total == d.weight && total <= maxWeight || rounded, "the weights do not add up")
}
