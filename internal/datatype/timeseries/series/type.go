package series

import (
	"encoding/binary"
	"math"

	"clusternode/internal/datatype"
	"clusternode/object"
)

const typeName = "TSDB-TYPE"

// The encoding versions, by what they introduced.
const (
	versionAlignment  = 6
	versionShortState = 7 // sum, count and last no longer end with a flag
	versionIgnore     = 8
	versionFilled     = 9 // a rule says whether its bucket has a sample
)

// The flags of the encoding field.
const (
	flagUncompressed = 1
	flagCompressed   = 2
)

// Type is the type of time series.
var Type = &datatype.Type{
	Name: typeName, FlatName: "raw", TreesName: "raw",
	Trees: []*object.Shape{headsShape, wordsShape},
	Formats: []datatype.Format{
		{Module: typeName, Version: versionFilled, Read: loadVersion(versionFilled), Write: save},
		{Module: typeName, Version: versionIgnore, Read: loadVersion(versionIgnore)},
		{Module: typeName, Version: versionShortState, Read: loadVersion(versionShortState)},
		{Module: typeName, Version: versionAlignment, Read: loadVersion(versionAlignment)},
	},
	Rewrite: datatype.RewriteAsRestore, // no other command can set an open bucket
	Links:   linker{},
	Digest:  digest,
}

// digestBlock is the length of the elements into which digest packs samples.
const digestBlock = 4096

// digest covers the settings, the labels and the samples within the retention.
func digest(d datatype.Digest, v datatype.Value) {
	s := View(v)
	o := s.Settings()
	block := appendWords(nil, uint64(o.Retention), uint64(o.IgnoreTime), digestBits(o.IgnoreValue),
		uint64(o.ChunkSize), uint64(o.Policy), o.encoding())
	d.Mix(append(block, s.packedLabels()...))
	if _, wanted := d.(interface{ WithRules() }); wanted {
		for i := range s.RuleCount() {
			dest, rule := s.Rule(i)
			d.Add(dest, appendWords(block[:0], uint64(rule.Kind), uint64(rule.Duration), uint64(rule.Align)))
		}
	}
	block = block[:0]
	for times, values := range s.Batches(s.Horizon(), math.MaxInt64, false) {
		for i, t := range times {
			if block = appendWords(block, uint64(t), digestBits(values[i])); len(block) == digestBlock {
				d.Mix(block)
				block = block[:0]
			}
		}
	}
	d.Mix(block)
}

// digestBits treats all NaNs as equal, because their bits depend on the platform.
func digestBits(v float64) uint64 {
	if math.IsNaN(v) {
		return math.MaxUint64
	}
	return math.Float64bits(v)
}

func appendWords(dst []byte, words ...uint64) []byte {
	for _, w := range words {
		dst = binary.LittleEndian.AppendUint64(dst, w)
	}
	return dst
}
