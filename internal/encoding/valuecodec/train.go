package valuecodec

import (
	"fmt"

	"github.com/klauspost/compress/zstd"
)

// SampleBytes is the total size of the samples that Train wants. It ignores any beyond that. With a quarter as much,
// compressed JSON records are about 3% larger.
const SampleBytes = 1 << 20

const (
	// maxSampleBytes is how much of one sample counts, so that a few large values do not decide everything.
	maxSampleBytes = 64 << 10

	// A dictionary's content is a quarter of the samples' size, within these bounds.
	minContentBytes = 4 << 10
	maxContentBytes = 64 << 10

	// One sample in holdOutEvery is kept out of the content, to test the dictionary on values that it has not seen.
	holdOutEvery = 16

	// minGainPercent is how much smaller a dictionary must make those samples than they get without one.
	minGainPercent = 5
)

// Train returns a dictionary for values that resemble the samples, or nil if it would not help. That is always so
// with fewer than three samples. The same samples in the same order give a dictionary that compresses to the same
// bytes. Train neither changes nor keeps the samples.
func Train(samples [][]byte) *Dictionary {
	samples = usableSamples(samples)
	var training, heldOut [][]byte
	for i, sample := range samples {
		if i%holdOutEvery == 2 {
			heldOut = append(heldOut, sample)
		} else {
			training = append(training, sample)
		}
	}
	if len(heldOut) == 0 {
		return nil
	}
	content := selectContent(training, min(max(totalBytes(samples)/4, minContentBytes), maxContentBytes))
	if len(content) == 0 {
		return nil
	}
	id := newID()
	formatted, err := addTables(id, content, samples)
	if err != nil {
		return nil
	}
	d, err := newDictionary(id, formatted)
	if err != nil {
		return nil
	}
	if compressedBytes(d, heldOut)*100 > compressedBytes(nil, heldOut)*(100-minGainPercent) {
		return nil
	}
	return d
}

// usableSamples bounds the work of Train, and drops the samples that are too short to contain a gram.
func usableSamples(samples [][]byte) [][]byte {
	var usable [][]byte
	room := SampleBytes
	for _, sample := range samples {
		if n := min(len(sample), maxSampleBytes, room); n >= gramBytes {
			usable = append(usable, sample[:n])
			room -= n
		}
	}
	return usable
}

// addTables returns a dictionary in zstd's format: the content, and entropy tables that suit the samples.
func addTables(id uint32, content []byte, samples [][]byte) (formatted []byte, err error) {
	// BuildDict has panicked on unusual statistics, and clients choose the samples.
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("building entropy tables: %v", r)
		}
	}()
	// BuildDict refuses samples that the content covers completely, because they leave no literals to count.
	literals := []byte("0123456789abcdef")
	return zstd.BuildDict(zstd.BuildDictOptions{
		ID:       id,
		History:  content,
		Contents: append([][]byte{literals}, samples...),
		Offsets:  [3]int{1, 4, 8}, // zstd's defaults
		Level:    level,
	})
}

func totalBytes(values [][]byte) int {
	total := 0
	for _, v := range values {
		total += len(v)
	}
	return total
}

func compressedBytes(d *Dictionary, values [][]byte) int {
	var buf []byte
	total := 0
	for _, v := range values {
		buf = d.Compress(buf[:0], v)
		total += len(buf)
	}
	return total
}
