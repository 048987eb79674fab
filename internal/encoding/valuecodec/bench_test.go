package valuecodec

import (
	"bytes"
	"fmt"
	"slices"
	"testing"
)

// The values here are generated, so these benchmarks say how long the code takes, but not how well real data shrinks.

func benchmarkValues(size int) (*Dictionary, [][]byte) {
	values := slices.Collect(slices.Chunk(bytes.Join(records(1, 20000), nil)[:2*SampleBytes], size))
	return Train(values[:len(values)/2]), values[len(values)/2:]
}

func benchmarkCompress(b *testing.B, dictionaries []*Dictionary, values [][]byte) {
	b.SetBytes(int64(len(values[0])))
	b.ReportAllocs()
	var buf []byte
	for i := 0; b.Loop(); i++ {
		buf = dictionaries[i%len(dictionaries)].Compress(buf[:0], values[i%len(values)])
	}
}

func BenchmarkCompress(b *testing.B) {
	for _, size := range []int{128, 1 << 10, 32 << 10} {
		d, values := benchmarkValues(size)
		random := slices.Collect(slices.Chunk(randomBytes(1, 1<<20), size))
		b.Run(fmt.Sprint("dictionary/", size), func(b *testing.B) { benchmarkCompress(b, []*Dictionary{d}, values) })
		b.Run(fmt.Sprint("none/", size), func(b *testing.B) { benchmarkCompress(b, []*Dictionary{nil}, values) })
		b.Run(fmt.Sprint("random/", size), func(b *testing.B) { benchmarkCompress(b, []*Dictionary{d}, random) })
	}
}

// BenchmarkSwitchDictionary makes every call index its dictionary first.
func BenchmarkSwitchDictionary(b *testing.B) {
	var dictionaries []*Dictionary
	var values [][]byte
	for range 2 * maxIdleEncoders {
		var d *Dictionary
		d, values = benchmarkValues(1 << 10)
		dictionaries = append(dictionaries, d)
	}
	benchmarkCompress(b, dictionaries, values)
}

func BenchmarkDecompress(b *testing.B) {
	for _, size := range []int{128, 1 << 10, 32 << 10} {
		d, values := benchmarkValues(size)
		for i, value := range values {
			values[i] = d.Compress(nil, value)
		}
		b.Run(fmt.Sprint(size), func(b *testing.B) {
			b.SetBytes(int64(size))
			b.ReportAllocs()
			dst := make([]byte, size)
			for i := 0; b.Loop(); i++ {
				if err := d.Decompress(dst, values[i%len(values)]); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

func BenchmarkTrain(b *testing.B) {
	samples := records(1, 6000)
	b.ReportAllocs()
	for b.Loop() {
		Train(samples)
	}
}
