package valuecodec

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"math"
	"math/rand/v2"
	"runtime"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

// records returns n different JSON records of about 200 bytes. Those of one seed share their field names.
func records(seed uint64, n int) [][]byte {
	r := rand.New(rand.NewPCG(seed, 0))
	states := []string{"waiting for payment", "packed", "handed to the carrier", "delivered", "returned"}
	tag := r.Uint32()
	values := make([][]byte, n)
	for i := range values {
		values[i] = fmt.Appendf(nil, `{"order_%x":%d,"customer":{"email":"user%d@example.com","newsletter":%t},`+
			`"state":%q,"warehouse_%x":"north-%d","total":{"currency":"EUR","cents":%d},"token":"%x"}`,
			tag, i, r.IntN(1e6), r.IntN(2) == 0, states[r.IntN(len(states))], tag, r.IntN(9), r.IntN(1e5), r.Uint32())
	}
	return values
}

func randomBytes(seed byte, n int) []byte {
	b := make([]byte, n)
	_, _ = rand.NewChaCha8([32]byte{seed}).Read(b)
	return b
}

func trained(t testing.TB, seed uint64) *Dictionary {
	d := Train(records(seed, 100))
	require.NotNil(t, d)
	return d
}

// decompressGuarded decompresses into a buffer with spare capacity, and checks that the spare bytes stay as they are.
func decompressGuarded(t testing.TB, d *Dictionary, src []byte, n int) ([]byte, error) {
	guard := bytes.Repeat([]byte{0xA5}, 64)
	buf := append(make([]byte, n), guard...)
	err := d.Decompress(buf[:n], src)
	assert.Equal(t, guard, buf[n:], "Decompress wrote beyond its destination")
	return buf[:n], err
}

// roundTrip checks that value survives compression, and returns its compressed form.
func roundTrip(t testing.TB, d *Dictionary, value []byte) []byte {
	compressed, found := bytes.CutPrefix(d.Compress([]byte("prefix"), value), []byte("prefix"))
	assert.True(t, found, "Compress must append")
	assert.LessOrEqual(t, len(compressed), len(value))
	plain, err := decompressGuarded(t, d, compressed, len(value))
	assert.NoError(t, err)
	assert.True(t, bytes.Equal(value, plain), "a value of %d bytes changed", len(value))
	return compressed
}

func TestRoundTrip(t *testing.T) {
	text := bytes.Join(records(1, 6000), nil)
	for _, d := range []*Dictionary{nil, trained(t, 1)} {
		// 128 KiB is the size of a block.
		for _, n := range []int{0, 1, 7, 64, 255, 256, 1023, 1024, 1025, 128<<10 - 1, 128 << 10, 128<<10 + 1, 1 << 20} {
			compressedText := roundTrip(t, d, text[:n])
			compressedZeros := roundTrip(t, d, make([]byte, n))
			if n > 1000 {
				assert.Less(t, len(compressedText), n/2)
				assert.Less(t, len(compressedZeros), n/20)
			}
		}
		roundTrip(t, d, slices.Concat(randomBytes(1, 140<<10), text[:10<<10], make([]byte, 260<<10)))
	}
}

func TestIncompressibleValueIsUnchanged(t *testing.T) {
	for _, d := range []*Dictionary{nil, trained(t, 1)} {
		for _, n := range []int{64, 1000, 200 << 10} {
			value := randomBytes(1, n)
			assert.True(t, bytes.Equal(value, roundTrip(t, d, value)), "%d bytes", n)
		}
	}
}

// Values that look random skip a step of the encoder, but not the search for matches.
func TestValuesThatOnlySeemRandomShrink(t *testing.T) {
	random := randomBytes(1, 3000)
	encoded := []byte(base64.StdEncoding.EncodeToString(random))
	assert.True(t, looksRandom(random))
	assert.True(t, looksRandom(random[:64]))
	assert.False(t, looksRandom(encoded))
	for _, d := range []*Dictionary{nil, trained(t, 1)} {
		assert.Less(t, len(roundTrip(t, d, slices.Concat(random, random))), len(random)+100)
		assert.Less(t, len(roundTrip(t, d, encoded)), len(random)+100)
	}
}

func TestOutputHasNoHeaders(t *testing.T) {
	value := randomBytes(1, 200)
	d := Train([][]byte{value, value, value})
	require.NotNil(t, d)
	// The headers of a frame and a block alone would take 9 bytes or more.
	assert.Less(t, len(roundTrip(t, d, value)), 9)
}

func TestDecompressRejectsWrongLength(t *testing.T) {
	value := bytes.Join(records(1, 5), nil)
	for _, d := range []*Dictionary{nil, trained(t, 1)} {
		compressed := d.Compress(nil, value)
		for _, n := range []int{0, len(compressed) - 1, len(value) - 1, len(value) + 1} {
			_, err := decompressGuarded(t, d, compressed, n)
			assert.Error(t, err, "length %d", n)
		}
		assert.Error(t, d.Decompress(make([]byte, 10), nil))
	}
}

func TestDecompressDoesNotAllocate(t *testing.T) {
	testrun.SkipRace(t)
	value := records(1, 200)[199]
	dictionaries := []*Dictionary{trained(t, 1), trained(t, 2), nil}
	var compressed [][]byte
	for _, d := range dictionaries {
		compressed = append(compressed, d.Compress(nil, value))
	}
	dst := make([]byte, len(value))
	assert.Zero(t, testing.AllocsPerRun(100, func() {
		for i, d := range dictionaries {
			if err := d.Decompress(dst, compressed[i]); err != nil {
				t.Fatal(err)
			}
		}
	}))
}

// Goroutines use more dictionaries than there are encoders, while others come and go.
func TestManyDictionariesConcurrently(t *testing.T) {
	testrun.Tier2(t)
	dictionaries := []*Dictionary{nil}
	for seed := range uint64(2 * maxIdleEncoders) {
		dictionaries = append(dictionaries, trained(t, seed))
	}
	value := bytes.Join(records(1, 3), nil)
	var want [][]byte
	for _, d := range dictionaries {
		want = append(want, d.Compress(nil, value))
	}
	var wg sync.WaitGroup
	for worker := range 6 {
		wg.Go(func() {
			for step := range 30 {
				i := (worker + step) % len(dictionaries)
				assert.Equal(t, want[i], roundTrip(t, dictionaries[i], value))
			}
			roundTrip(t, Train(records(uint64(worker), 20)), value)
			runtime.GC()
		})
	}
	wg.Wait()
	encoders.mu.Lock()
	defer encoders.mu.Unlock()
	assert.LessOrEqual(t, len(encoders.idle), maxIdleEncoders)
}

func TestSweepDropsUnusedEncoders(t *testing.T) {
	cache := encoderCache{sweeping: true} // so that put starts no timer
	busy, unused := cache.take(1), cache.take(2)
	require.NoError(t, busy.load(0, nil))
	cache.put(busy)
	cache.put(unused)
	unused.used = false
	cache.sweep()
	assert.Same(t, busy, cache.take(0))
	assert.NotSame(t, unused, cache.take(2))
	cache.mu.Lock()
	defer cache.mu.Unlock()
	assert.Empty(t, cache.idle)
}

// heapBytes returns the live heap without the encoders.
func heapBytes() int {
	encoders.sweep()
	encoders.sweep()
	runtime.GC()
	runtime.GC()
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int(stats.HeapAlloc)
}

func TestSizeIsHeldUntilTheDictionaryIsUnreachable(t *testing.T) {
	testrun.Tier2(t)
	testrun.SkipRace(t)
	assert.Zero(t, (*Dictionary)(nil).Size())
	samples := records(1, 1500)
	roundTrip(t, trained(t, 1), samples[0]) // creates the decoder
	// Cleanups run some time after a collection, so wait for those of earlier tests.
	before := heapBytes()
	for previous := math.MaxInt; before < previous; before = heapBytes() {
		previous = before
		time.Sleep(10 * time.Millisecond)
	}

	var dictionaries []*Dictionary
	size := 0
	for range 20 {
		d := Train(samples)
		dictionaries = append(dictionaries, d)
		size += d.Size()
	}
	assert.InEpsilon(t, size, heapBytes()-before, 0.2)
	runtime.KeepAlive(dictionaries)
	poll.Until(t, func() bool { return heapBytes()-before < size/10 })
	runtime.KeepAlive(samples)
}

// Whatever a faulty encoder writes, the value survives.
func TestBadFrameKeepsThePlainValue(t *testing.T) {
	var d *Dictionary
	plain := bytes.Repeat([]byte("a value that compresses well. "), 40)
	good := d.Compress([]byte("head"), plain)
	require.Less(t, len(good), len(plain)/4)
	for at := len("head"); at < len(good); at++ {
		bad := bytes.Clone(good)
		bad[at] ^= 0x10
		kept, decoded := d.verified(new(encoder), bad, len("head"), plain), make([]byte, len(plain))
		require.NoError(t, d.Decompress(decoded, kept[len("head"):]))
		require.Equal(t, plain, decoded)
	}
}
