package assess

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"clusternode/internal/admin/allowed"
	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/slots"
)

const (
	// tolerance is the share of the estimate that may rest on assumptions before it counts as unreliable.
	tolerance = 0.1
	// outlierShare is the share of an incomplete scan's bytes from which a key stands only for itself. One such key says
	// nothing about how many more there are.
	outlierShare = 0.01
	// largeValue is the size above which a value takes an allocation of its own.
	largeValue = 16 << 10
	// leastDoubt is the number of bytes below which an error does not matter, and used_memory says nothing about the keys.
	leastDoubt = 4 << 20
	// unexplainedShare is the part of a source's data that MEMORY USAGE plausibly leaves out.
	unexplainedShare = 0.12
	// mostSaving is the factor by which a source's memory plausibly exceeds ours.
	mostSaving = 5
	// mostGrowth is the factor by which ours plausibly exceeds a source's.
	mostGrowth = 1.25
	// implausibleGrowth is the factor from which the source's memory is a better estimate.
	implausibleGrowth = 3

	memoryGap = "the memory within 15%"
)

// estimate is the memory of the data in clusternode, and its distribution.
type estimate struct {
	Memory
	bySlot []float64
	large  amount // the strings, elements and other allocations above largeValue
}

// scale multiplies all sizes by a factor.
func (e *estimate) scale(factor float64) {
	sizes := []*int64{&e.Bytes, &e.LargestKey, &e.LargestSlot}
	for i := range e.Types {
		sizes = append(sizes, &e.Types[i].Bytes)
	}
	for _, size := range sizes {
		*size = int64(factor * float64(*size))
	}
	for slot := range e.bySlot {
		e.bySlot[slot] *= factor
	}
	e.large = amount{factor * e.large.keys, factor * e.large.size}
}

// estimator combines the totals of a census with its measured keys.
type estimator struct {
	*census
	source *source
	sizing sizing
	// exhausted means that totalBytes did not suffice for the sample.
	exhausted bool
	// compression is nil unless keys were measured.
	compression *compressionMeter

	totals   map[string]amount  // by type, for the whole source
	ratios   map[string]float64 // bytes here for each byte of size, by type
	outliers map[*sampledKey]bool
}

func newEstimator(s *source, c *census, sizing sizing) *estimator {
	e := &estimator{census: c, source: s, sizing: sizing, totals: map[string]amount{}, ratios: map[string]float64{}, outliers: map[*sampledKey]bool{}}
	sizeOf := map[*part]float64{}
	for _, p := range c.parts {
		for typ, sum := range p.types {
			e.addTotal(typ, sum, p.standsFor())
			sizeOf[p] += sum.size
		}
	}
	for _, key := range c.sample.keys {
		p := key.part
		// In a short scan, ordinary keys have a large share too.
		share := max(outlierShare, 20/float64(p.scanned))
		if !p.complete && key.size > share*sizeOf[p] {
			e.outliers[key] = true
			e.addTotal(key.typ, amount{1, key.size}, 1-p.standsFor())
		}
	}
	return e
}

func (e *estimator) addTotal(typ string, sum amount, factor float64) {
	total := e.totals[typ]
	e.totals[typ] = amount{total.keys + factor*sum.keys, total.size + factor*sum.size}
}

func (e *estimator) totalSize() (size float64) {
	for _, total := range e.totals {
		size += total.size
	}
	return size
}

// weight returns the number of the source's keys that a sampled one represents.
func (e *estimator) weight(key *sampledKey) float64 {
	if e.outliers[key] {
		return 1
	}
	return e.sample.standsFor(key) * key.part.standsFor()
}

// keysToMeasure returns the sample, and one key of each type that it lacks.
func (e *estimator) keysToMeasure() []*sampledKey {
	keys := slices.Clone(e.sample.keys)
	for typ, example := range e.examples {
		if !slices.ContainsFunc(keys, func(key *sampledKey) bool { return key.typ == typ }) {
			keys = append(keys, example)
		}
	}
	return keys
}

// estimate scales the measured keys to the whole source.
func (e *estimator) estimate(keys []*sampledKey, n *notes) estimate {
	result := estimate{Memory: Memory{ScannedKeys: e.scanned, Types: []TypeMemory{}}, bySlot: make([]float64, slots.Count)}
	var bytes, guessed, variance float64
	var unread []string
	for _, typ := range slices.Sorted(maps.Keys(e.totals)) {
		ofType := slices.DeleteFunc(slices.Clone(keys), func(key *sampledKey) bool { return key.typ != typ })
		t := e.estimateType(typ, ofType)
		result.Types = append(result.Types, TypeMemory{typ, int64(math.Round(e.totals[typ].keys)), int64(t.bytes)})
		bytes += t.bytes
		variance += t.variance
		guessed += t.guessed
		if t.guessed > 0 {
			unread = append(unread, typ)
		}
	}
	slices.SortStableFunc(result.Types, func(a, b TypeMemory) int { return cmp.Compare(b.Bytes, a.Bytes) })
	e.distribute(keys, &result)
	missed := e.missedBytes(bytes)
	result.Correction = int64(missed)
	result.Bytes = int64(bytes + missed)

	margin := max(tolerance*float64(result.Bytes), leastDoubt)
	bounds := e.extent(keys)
	var doubt, compressible float64
	for _, key := range keys {
		if key.compressible {
			compressible += e.weight(key) * key.bytes
		}
		if key.priority > 0 {
			doubt += e.weight(key) * key.doubt
		}
	}
	const allowMemory = "Use a user with +memory|usage, or read used_memory on the new cluster before the cutover."
	switch {
	case e.refused > 0 || slices.ContainsFunc(e.parts, func(p *part) bool { return p.withheld }):
		n.miss(memoryGap, "the source withholds SELECT, SCAN or TYPE for some or all keys, so their types are unknown too", "Use a user with +@read, +select and %R~*.")
	case math.Abs(missed) > margin:
		n.miss(memoryGap, fmt.Sprintf("the scanned keys do not explain %s of the source's memory, which may be in large keys", topology.FormatBytes(int64(math.Abs(missed)))), e.advice)
	case !e.complete() && (e.sizing != byMemoryUsage || e.source.UsedMemory == 0):
		n.miss(memoryGap, "the scan was incomplete, and without MEMORY USAGE and INFO memory nothing shows what it has missed", e.advice)
	case e.exhausted:
		n.miss(memoryGap, "the sampled values are so large that only some were read", "Read used_memory on the new cluster before the cutover.")
	case guessed > margin:
		n.miss(memoryGap, "values of these types were too large or could not be read, and count with an assumed size: "+strings.Join(unread, ", "),
			"Use a user with +@read, or read used_memory on the new cluster before the cutover.")
	case doubt > tolerance*bytes && bytes > leastDoubt:
		n.miss(memoryGap, "the entries of large streams differ in size over time, and only a part was read", "Read used_memory on the new cluster before the cutover.")
	case 2*math.Sqrt(variance) > margin:
		n.miss(memoryGap, "the sampled values differ too much in size", allowMemory)
	case e.sizing == byLength && e.source.dataBytes() > bounds.most+margin:
		n.miss(memoryGap, "the source uses more memory than the sampled elements explain, which may be in a few huge ones", allowMemory)
	case e.source.UsedMemory > 0 && compressible > e.source.dataBytes()+leastDoubt:
		n.miss(memoryGap, "the lists take more memory here than all data on the source, which list-compress-depth or a rare huge element can cause",
			"Set list-compress-depth as on the source, and read used_memory on the new cluster before the cutover.")
	case e.source.UsedMemory > 0 && max(bytes/mostGrowth, bounds.least) > e.source.dataBytes()+leastDoubt:
		n.miss(memoryGap, "the sample suggests more memory than the source uses, so it may have had a rare huge element", "Run assess again, and compare the results.")
	case e.sizing == byMemoryUsage && e.unexplainedBytes(keys) > max(unexplainedShare*e.source.dataBytes(), margin):
		n.miss(memoryGap, "the source uses more memory than its keys report, which may be in a few huge elements of large collections",
			"Read used_memory on the new cluster before the cutover.")
	default:
		result.Reliable = true
	}
	// A huge element in the part of a long collection can multiply the estimate. The source's total shows by how much.
	data := e.source.dataBytes()
	hasRareElement := e.source.UsedMemory > 0 && (bounds.least > data || result.large.size-compressible > data)
	if !result.Reliable && missed == 0 && hasRareElement && bytes > implausibleGrowth*data+leastDoubt {
		result.scale(data / bytes)
	}
	return result
}

type typeEstimate struct {
	bytes    float64
	guessed  float64 // the part that no measured key represents
	variance float64
}

// estimateType counts each key that is certain to be in the sample by itself. The others give the ratio between the bytes
// here and the size on the source, which applies to the rest of the type's total.
func (e *estimator) estimateType(typ string, keys []*sampledKey) (t typeEstimate) {
	var all, drawn struct{ bytes, size float64 }
	var largestMeasured float64
	rest := e.totals[typ].size
	for _, key := range keys {
		if key.bytes == 0 {
			continue
		}
		w := e.weight(key)
		largestMeasured = max(largestMeasured, key.size)
		all.bytes += w * key.bytes
		all.size += w * key.size
		if w == 1 {
			t.bytes += key.bytes
			rest -= key.size
		} else {
			drawn.bytes += w * key.bytes
			drawn.size += w * key.size
		}
	}
	ratio := 1.0
	switch {
	case drawn.size > 0:
		ratio = drawn.bytes / drawn.size
	case all.size > 0:
		ratio = all.bytes / all.size
	}
	e.ratios[typ] = ratio
	t.bytes += ratio * max(rest, 0)
	for _, key := range keys {
		w := e.weight(key)
		if key.bytes > 0 {
			t.variance += w * (w - 1) * math.Pow(key.bytes-ratio*key.size, 2)
		} else if key.size > 4*largestMeasured {
			t.guessed += w * ratio * key.size
		}
	}
	return t
}

// distribute finds the largest key, and the bytes in each slot.
func (e *estimator) distribute(keys []*sampledKey, result *estimate) {
	inSlot := make([]int, slots.Count)
	largestIn := make([]float64, slots.Count)
	for _, key := range keys {
		if key.bytes > 0 {
			result.MeasuredKeys++
		}
		bytes := cmp.Or(key.bytes, e.ratios[key.typ]*key.size)
		weight := e.weight(key)
		if key.priority == 0 { // It was not drawn.
			weight = 1
		}
		slot := slots.Of([]byte(key.name))
		result.bySlot[slot] += weight * bytes
		inSlot[slot]++
		largestIn[slot] = max(largestIn[slot], bytes)
		result.LargestKey = max(result.LargestKey, int64(bytes))
		large := key.large
		if _, hasElements := layouts[key.typ]; !hasElements && bytes > largeValue {
			large = amount{1, bytes}
		}
		result.large.keys += weight * large.keys
		result.large.size += weight * large.size
	}
	const significant = 10 // Fewer sampled keys share a slot by chance.
	for slot, bytes := range result.bySlot {
		if inSlot[slot] < significant {
			bytes = largestIn[slot]
		}
		result.LargestSlot = max(result.LargestSlot, int64(bytes))
	}
}

// missedBytes corrects the estimate from an incomplete scan with the source's total. Memory that the scanned keys do not
// explain is in large keys, which rarely take more here than on the source.
func (e *estimator) missedBytes(bytes float64) float64 {
	if e.complete() && e.refused == 0 || e.source.UsedMemory == 0 {
		return 0
	}
	data := e.source.dataBytes()
	explained := e.totalSize()
	switch {
	case explained == 0:
		return data
	case e.sizing != byMemoryUsage:
		return 0
	}
	rest := data - explained - e.source.tableBytes() - float64(e.source.compressionSaving())
	switch {
	case math.Abs(rest) < max(tolerance*data, leastDoubt): // MEMORY USAGE is no more exact than that.
		return 0
	case rest < 0:
		return max(rest/explained, -1) * bytes
	case len(e.outliers) == 0:
		return rest
	}
	var outlierBytes, outlierSize float64
	for key := range e.outliers {
		outlierBytes += cmp.Or(key.bytes, key.size)
		outlierSize += key.size
	}
	return rest * outlierBytes / outlierSize
}

// extent returns the range of the source's memory that the measured keys imply.
func (e *estimator) extent(keys []*sampledKey) (sum extent) {
	var size float64
	for _, key := range keys {
		if key.bytes > 0 && key.priority > 0 {
			w := e.weight(key)
			size += w * key.size
			sum.least += w * key.extent.least
			sum.most += w * cmp.Or(key.extent.most, mostSaving*key.bytes)
		}
	}
	if size == 0 {
		return sum
	}
	scale := e.totalSize() / size
	return extent{scale * sum.least, scale*sum.most + e.source.tableBytes()}
}

// unexplainedBytes returns the source's memory that neither the sizes nor the measurements of the keys account for.
func (e *estimator) unexplainedBytes(keys []*sampledKey) float64 {
	data := e.source.dataBytes()
	bytes := data - e.source.tableBytes() - e.totalSize()
	for _, key := range keys {
		// MEMORY USAGE extrapolates from five elements, so it can be far too low or too high.
		if key.exact > 0 {
			bytes -= e.weight(key) * (key.exact - key.size)
		} else if key.bytes > key.size || key.size > 2*data {
			bytes -= e.weight(key) * (key.bytes - key.size)
		}
	}
	return bytes
}

// dataBytes returns the source's used_memory without its buffers, scripts and indexes, and with plain values.
func (s *source) dataBytes() float64 {
	bytes := s.UsedMemory - s.indexBytes + s.compressionSaving()
	for _, name := range []string{"used_memory_startup", "used_memory_scripts", "mem_clients_normal", "mem_clients_slaves", "mem_replication_backlog", "mem_aof_buffer", "mem_cluster_links"} {
		bytes -= s.sum(name)
	}
	return float64(max(bytes, 0))
}

// tableBytes approximates the memory of the source's key tables that MEMORY USAGE leaves out.
func (s *source) tableBytes() (bytes float64) {
	if s.Server == "clusternode" {
		return 0
	}
	const bucket, entry = 12, 24
	perTTL := float64(bucket)
	if s.Server == "Redis" && allowed.MajorVersion(s.primaries[0].info) < 8 {
		perTTL += entry
	}
	for _, p := range s.primaries {
		for db, keys := range p.keys {
			volatile := client.InfoPart(client.InfoField(p.info, fmt.Sprint("db", db)), "expires")
			bytes += bucket*float64(keys) + perTTL*float64(volatile)
		}
	}
	return bytes
}
