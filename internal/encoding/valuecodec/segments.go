package valuecodec

import (
	"cmp"
	"encoding/binary"
	"math"
	"slices"
)

// The content of a dictionary is chosen by the method that zstd calls COVER. A gram is a string of gramBytes bytes, and
// its weight is the number of samples that contain it, less one. A segment's score is the total weight of its distinct
// grams. Taking a segment into the dictionary sets the weights of its grams to zero, so that no later segment scores
// for the same strings.
const (
	gramBytes    = 8
	gramBits     = 18 // grams are known only by a hash of this size
	segmentBytes = 256

	// segmentsPerGroup is how many full segments a group of samples contributes. A higher number means larger groups,
	// and so a wider and slower search for each segment.
	segmentsPerGroup = 4
)

func hashGram(b []byte) uint32 {
	return uint32(binary.LittleEndian.Uint64(b) * 0x9E3779B97F4A7C15 >> (64 - gramBits))
}

// A gram holds what is known about the grams with one hash.
type gram struct {
	weight uint16
	// seen is the number of the last sample that had the gram while weights are counted. Afterwards, it is how often
	// the gram occurs in the segment that is being scored.
	seen uint16
}

type segment struct {
	text  []byte
	score int
}

// weighGrams returns the grams of the samples, indexed by hash.
func weighGrams(samples [][]byte) []gram {
	grams := make([]gram, 1<<gramBits)
	for i, sample := range samples {
		number := uint16(i%math.MaxUint16 + 1)
		for ; len(sample) >= gramBytes; sample = sample[1:] {
			g := &grams[hashGram(sample)]
			if g.seen != 0 && g.seen != number && g.weight < math.MaxUint16 {
				g.weight++
			}
			g.seen = number
		}
	}
	for i := range grams {
		grams[i].seen = 0
	}
	return grams
}

// bestSegment returns the part of text with the highest score, among those of at most segmentBytes bytes.
func bestSegment(grams []gram, text []byte) segment {
	count := len(text) - gramBytes + 1
	width := segmentBytes - gramBytes + 1
	var best, bestEnd, score int
	for end := range count + width {
		if end >= width {
			leaving := &grams[hashGram(text[end-width:])]
			leaving.seen--
			if leaving.seen == 0 {
				score -= int(leaving.weight)
			}
		}
		if end < count {
			entering := &grams[hashGram(text[end:])]
			if entering.seen == 0 {
				score += int(entering.weight)
			}
			entering.seen++
			if score > best {
				best, bestEnd = score, end
			}
		}
	}
	if best == 0 {
		return segment{}
	}
	start := max(bestEnd-width+1, 0)
	for grams[hashGram(text[start:])].weight == 0 {
		start++
	}
	return segment{text[start : bestEnd+gramBytes], best}
}

// selectContent returns at most limit bytes of the segments that the samples have most in common.
func selectContent(samples [][]byte, limit int) []byte {
	grams := weighGrams(samples)
	fullSegments := limit/segmentBytes + 1
	// Searching all samples for each segment would take quadratic time, so the searches take turns among groups.
	queue := split(samples, max(totalBytes(samples)*segmentsPerGroup/fullSegments, 4*segmentBytes))

	var chosen []segment
	size := 0
	// Segments can be as short as a gram, so their number needs a bound of its own.
	for len(queue) > 0 && size < limit && len(chosen) < 4*fullSegments {
		group := queue[0]
		queue = queue[1:]
		var best segment
		for _, text := range group {
			if s := bestSegment(grams, text); s.score > best.score {
				best = s
			}
		}
		if best.score == 0 {
			continue // weights only fall, so the group is used up
		}
		queue = append(queue, group)
		for text := best.text; len(text) >= gramBytes; text = text[1:] {
			grams[hashGram(text)].weight = 0
		}
		chosen = append(chosen, best)
		size += len(best.text)
	}

	// The best segments go last, where their offsets are the smallest.
	slices.SortStableFunc(chosen, func(a, b segment) int { return cmp.Compare(a.score, b.score) })
	content := make([]byte, 0, size)
	for _, s := range chosen {
		content = append(content, s.text...)
	}
	return content[max(size-limit, 0):]
}

// split divides the samples into groups of groupBytes to twice that many bytes. The last group may be smaller.
func split(samples [][]byte, groupBytes int) [][][]byte {
	var groups [][][]byte
	size := groupBytes
	for _, sample := range samples {
		for piece := range slices.Chunk(sample, groupBytes) {
			if size >= groupBytes {
				groups = append(groups, nil)
				size = 0
			}
			groups[len(groups)-1] = append(groups[len(groups)-1], piece)
			size += len(piece)
		}
	}
	return groups
}
