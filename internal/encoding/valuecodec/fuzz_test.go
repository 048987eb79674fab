package valuecodec

import (
	"bytes"
	"slices"
	"testing"
)

// FuzzTrain cuts its input into samples, and checks that values survive the dictionary that they give.
func FuzzTrain(f *testing.F) {
	f.Add(bytes.Join(records(1, 8), nil), uint16(200))
	f.Add(bytes.Repeat([]byte("ab"), 200), uint16(16))
	f.Add(bytes.Repeat(randomBytes(1, 64), 5), uint16(63))
	f.Fuzz(func(t *testing.T, data []byte, sampleLen uint16) {
		samples := slices.Collect(slices.Chunk(data, int(sampleLen)+1))
		d := Train(samples)
		for _, value := range samples[:min(len(samples), 8)] {
			roundTrip(t, d, value)
		}
		roundTrip(t, d, data)
		roundTrip(t, d, records(1, 1)[0])
	})
}

// FuzzCodec uses its input as a plain value, and as a damaged compressed one, which must stay within its destination.
func FuzzCodec(f *testing.F) {
	dictionaries := []*Dictionary{nil, trained(f, 1)}
	value := bytes.Join(records(1, 3), nil)
	f.Add(value, uint16(0))
	f.Add([]byte{blocksFollow}, uint16(100))
	for _, d := range dictionaries {
		f.Add(d.Compress(nil, value), uint16(len(value)))
	}
	f.Fuzz(func(t *testing.T, data []byte, plainLen uint16) {
		for _, d := range dictionaries {
			roundTrip(t, d, data)
			_, _ = decompressGuarded(t, d, data, int(plainLen))
		}
	})
}
