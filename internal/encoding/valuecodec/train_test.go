package valuecodec

import (
	"bytes"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestDictionaryShrinksUnseenValues(t *testing.T) {
	values := records(1, 400)
	samples, unseen := values[:300], values[300:]
	d := Train(samples)
	require.NotNil(t, d)
	assert.Less(t, compressedBytes(d, unseen), compressedBytes(nil, unseen)/3)
}

func TestTrainIsDeterministicAndKeepsNoSample(t *testing.T) {
	samples := records(1, 100)
	first := Train(samples)
	require.Equal(t, records(1, 100), samples)
	for _, sample := range samples {
		clear(sample)
	}
	second := Train(records(1, 100))
	for _, value := range records(1, 120)[100:] {
		assert.Equal(t, roundTrip(t, second, value), roundTrip(t, first, value))
	}
}

func TestTrainReturnsNilForUselessSamples(t *testing.T) {
	for name, samples := range map[string][][]byte{
		"none":       nil,
		"empty":      {nil, {}, nil, {}},
		"short":      slices.Repeat([][]byte{[]byte("abc")}, 100),
		"two":        records(1, 2),
		"random":     slices.Collect(slices.Chunk(randomBytes(1, 64<<10), 256)),
		"one symbol": slices.Repeat([][]byte{make([]byte, 500)}, 20),
	} {
		assert.Nil(t, Train(samples), name)
	}
}

func TestUsableSamplesAreBounded(t *testing.T) {
	usable := usableSamples(slices.Repeat([][]byte{make([]byte, 1<<20), []byte("short")}, 100))
	assert.Equal(t, SampleBytes, totalBytes(usable))
	assert.Len(t, usable, SampleBytes/maxSampleBytes)
}

func TestSelectContentTakesCommonStringsOnce(t *testing.T) {
	common := []byte("a string that every sample has somewhere")
	var samples [][]byte
	for i := range byte(20) {
		samples = append(samples, slices.Concat(randomBytes(i, 30+int(i)), common, randomBytes(100+i, 30)))
	}
	assert.Equal(t, 1, bytes.Count(selectContent(samples, 4096), common))
	assert.Len(t, selectContent(samples, 16), 16)
}
