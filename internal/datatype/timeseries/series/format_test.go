package series_test

import (
	"bytes"
	"encoding/binary"
	"io"
	"math"
	"os"
	"slices"
	"testing"

	"clusternode/internal/datatype"
	"clusternode/internal/datatype/timeseries/aggregator"
	"clusternode/internal/datatype/timeseries/series"
	"clusternode/object"
	"clusternode/rdb"

	"github.com/stretchr/testify/require"
)

const (
	moduleID    = 0x4d20c1f9360f1000 // of TSDB-TYPE, without the version
	payloadTail = "\x0b\x00checksum"
)

func load(sp *object.Space, payload []byte) (*host, error) {
	v, err := rdb.ReadPayload(bytes.NewReader(payload), int64(len(payload)), sp, &rdb.DefaultLimits, true)
	return &host{space: sp, stored: v.Bytes}, err
}

func payloadHead(version byte) []byte {
	return binary.BigEndian.AppendUint64([]byte{7, 0x81}, moduleID|uint64(version))
}

// payloadOf encodes integers, doubles and short strings as the fields of a module value.
func payloadOf(version byte, fields ...[]any) []byte {
	b := payloadHead(version)
	for _, field := range slices.Concat(fields...) {
		switch f := field.(type) {
		case int:
			b = binary.BigEndian.AppendUint64(append(b, 2, 0x81), uint64(f))
		case float64:
			b = binary.LittleEndian.AppendUint64(append(b, 4), math.Float64bits(f))
		case string:
			b = append(append(b, 5, byte(len(f))), f...)
		}
	}
	return append(append(b, 0), payloadTail...)
}

// The parts of a series with three samples and a rule that sums them.
var (
	settingFields = []any{"k", 0, 48, 2, 1030, 3.5, 3, 2, 0}
	ignoreFields  = []any{0, 0.0}
	ruleFields    = []any{1, "label", "value", 1, "dest", 100, 0, 3, 1000}
	chunkFields   = []any{8, 3, 54, 0x3ff8 << 48, 1000, 1030, 20, 0x400c << 48, 12, 51, "\xa9\x03\xf3\xffS3 \x00"}

	payloadByVersion = map[int][]byte{
		9: payloadOf(9, settingFields, ignoreFields, ruleFields, []any{1, 7.5, 1}, chunkFields),
		8: payloadOf(8, settingFields, ignoreFields, ruleFields, []any{7.5, 1}, chunkFields),
		7: payloadOf(7, settingFields, ruleFields, []any{7.5, 1}, chunkFields),
		6: payloadOf(6, settingFields, ruleFields, []any{7.5, 0, 1}, chunkFields),
	}
)

func TestEncodingVersions(t *testing.T) {
	for version, payload := range payloadByVersion {
		h, err := load(newSpace(t), payload)
		require.NoError(t, err, version)
		require.Equal(t, []point{{1000, math.Float64bits(1.5)}, {1010, math.Float64bits(2.5)}, {1030, math.Float64bits(3.5)}}, h.all())
		dest, rule := h.edit().Rule(0)
		require.Equal(t, "dest", string(dest))
		require.True(t, rule.State.Filled())
		require.Equal(t, 7.5, rule.State.Value())
	}
}

func TestDamagedPayloads(t *testing.T) {
	sp := newSpace(t)
	valid := slices.Concat(settingFields, ignoreFields, ruleFields, []any{1, 7.5, 2}, chunkFields, chunkFields)
	const second = 34 // the index of the second chunk
	valid[second+4] = 2000
	_, err := load(newSpace(t), payloadOf(9, valid))
	require.NoError(t, err)
	for name, damage := range map[string]struct {
		field int
		value any
	}{
		"retention": {1, -1}, "chunk size": {2, 1 << 40}, "encoding": {3, 4}, "policy": {7, 7},
		"labels": {11, 1 << 26}, "rules": {14, 1 << 20}, "duration": {16, 0}, "aggregator": {18, 16}, "chunks": {22, 1 << 60},
		"size": {second, 16}, "too many samples": {second + 1, 1 << 23}, "too few samples": {second + 1, 2},
		"bits": {second + 2, 65}, "overlap": {second + 4, 1030}, "overflow": {second + 4, math.MaxInt64},
		"window": {second + 10, "\xa9\xff\xff\xff\xff\xff\xff\xff"},
	} {
		fields := slices.Clone(valid)
		fields[damage.field] = damage.value
		_, err := load(sp, payloadOf(9, fields))
		require.ErrorIs(t, err, rdb.ErrCorrupt, name)
		require.Zero(t, sp.Arena.Stats().Entries, name)
	}
}

// recordedFile was saved by Redis in TestRecordFile. It has a series with a rule of each aggregator.
const recordedFile = "testdata/redis88.rdb"

// The samples of each key are encoded again, and must give the bytes that Redis wrote.
func TestRecordedFile(t *testing.T) {
	file, err := os.ReadFile(recordedFile)
	require.NoError(t, err)
	sp, rules := newSpace(t), 0
	in := rdb.NewFileReader(bytes.NewReader(file))
	for {
		item, err := in.Next()
		if err == io.EOF {
			break
		}
		require.NoError(t, err)
		if item.Kind != rdb.ItemKey {
			continue
		}
		key := bytes.Clone(item.Name)
		v, err := in.Value(sp, &rdb.DefaultLimits)
		require.NoError(t, err)
		h := &host{space: sp, stored: v.Bytes}
		points, e := h.all(), h.edit()
		rules += e.RuleCount()
		_, err = e.Delete(0, math.MaxInt64)
		require.NoError(t, err)
		for _, p := range points {
			require.NoError(t, e.Put(p.time, math.Float64frombits(p.bits)))
		}
		var out bytes.Buffer
		w := rdb.NewFileWriter(&out, rdb.FileOptions{})
		require.NoError(t, w.Flush())
		out.Reset()
		require.NoError(t, w.Key(rdb.Entry{Key: key, Space: sp, Value: h.value(), Idle: -1, Freq: -1}))
		require.NoError(t, w.Flush())
		require.True(t, bytes.Contains(file, out.Bytes()), "key %s", key)
	}
	require.Equal(t, int(aggregator.CountAll), rules)
}

type elements []string

func (e *elements) Mix(b []byte)           { *e = append(*e, string(b)) }
func (e *elements) Add(name, value []byte) { e.Mix(slices.Concat(name, value)) }

func (h *host) digest() (e elements) {
	series.Type.Digest(&e, datatype.ValueOf(h.space, object.EncTrees, h.stored))
	return e
}

func TestDigestIgnoresChunksAndExpiredSamples(t *testing.T) {
	settings := series.Settings{ChunkSize: 48, Retention: 600}
	a, b := create(newSpace(t), settings), create(newSpace(t), settings)
	for i := range int64(1000) {
		require.NoError(t, a.edit().Put(i, float64(i)))
		require.NoError(t, b.edit().Put(999-i, float64(999-i)))
	}
	require.NotEqual(t, a.edit().Len(), b.edit().Len())
	require.Equal(t, a.digest(), b.digest())
	require.NoError(t, a.edit().Put(399, 0))
	require.NotEqual(t, a.digest(), b.digest())
}

// FuzzLoad checks that whatever loads can be read, changed, saved and loaded again.
func FuzzLoad(f *testing.F) {
	sp := newSpace(f)
	seed := func(version int, payload []byte) {
		f.Add(byte(version), payload[len(payloadHead(0)):len(payload)-len(payloadTail)])
	}
	for version, payload := range payloadByVersion {
		seed(version, payload)
	}
	for _, uncompressed := range []bool{false, true} {
		h := create(sp, series.Settings{ChunkSize: 48, Uncompressed: uncompressed})
		for i := range 10 {
			require.NoError(f, h.edit().Put(1<<(4*i), float64(i)/3))
		}
		seed(9, h.payload())
		h.free()
	}
	f.Fuzz(func(t *testing.T, version byte, fields []byte) {
		defer func() { require.Zero(t, sp.Arena.Stats().Entries) }()
		h, err := load(sp, slices.Concat(payloadHead(version), fields, []byte(payloadTail)))
		if err != nil {
			return
		}
		defer h.free()
		e := h.edit()
		require.Len(t, h.points(0, math.MaxInt64, true), e.Len())
		_, first := e.Retained()
		require.NoError(t, e.Put(math.MaxInt64, 0.1))
		require.NoError(t, e.Put(first/2, 0.2))
		_, err = e.Delete(first, first)
		require.NoError(t, err)
		again, err := load(sp, h.payload())
		require.NoError(t, err)
		defer again.free()
		require.Equal(t, h.digest(), again.digest())
	})
}
