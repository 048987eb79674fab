package rdb

import (
	"bytes"
	"fmt"
	"hash/maphash"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/arena"
	"clusternode/internal/listpack"
	"clusternode/internal/testing/testrun"
	"clusternode/object"
)

func newerSpace(t testing.TB) *object.Space {
	pool := arena.NewPool(arena.PoolOptions{})
	t.Cleanup(pool.Close)
	return object.NewSpace(arena.New(pool), maphash.MakeSeed())
}

func listpackOf(elements ...string) string {
	var p packer
	p.reset(nil)
	for _, e := range elements {
		p.add([]byte(e))
	}
	return string(p.finish())
}

// templatedFile has the hash {a: 1, bb: x} in each of the six forms.
func templatedFile(version int) []byte {
	h := newHand(version).op(opTemplate, 7, 2).text("a", "bb")
	h.key("k", byte(kindTemplateRef), 7).text("1", "x")
	h.key("k", byte(kindTemplatePackRef)).text(listpackOf("7", "1", "x"))
	h.key("k", byte(kindTemplate), 0).text(listpackOf("a", "bb"), "1", "x")
	h.key("k", byte(kindTemplate), 1, 2).text("a", "bb", "1", "x")
	h.key("k", byte(kindTemplatePack), 0).text(listpackOf("a", "bb"), listpackOf("99", "1", "x"))
	h.key("k", byte(kindTemplatePack), 1, 2).text("a", "bb", listpackOf("99", "1", "x"))
	return h.end(version)
}

func TestHashTemplates(t *testing.T) {
	sp, want := newerSpace(t), listpackOf("a", "1", "bb", "x")
	restore := func(payload []byte) (Value, error) {
		require.Equal(t, version70, PayloadVersion(payload))
		in, err := OpenPayload(payload, false)
		require.NoError(t, err)
		return in.Value(sp, &DefaultLimits)
	}
	for name, read := range map[string]func(*FileReader) (Value, error){
		"value": func(r *FileReader) (Value, error) { return r.Value(sp, &DefaultLimits) },
		"payload": func(r *FileReader) (Value, error) {
			b, err := r.Payload([]byte("kept"), 100)
			require.NoError(t, err)
			return restore(b[4:])
		},
		"streamed payload": func(r *FileReader) (Value, error) {
			var b bytes.Buffer
			require.NoError(t, r.WritePayload(&b))
			return restore(b.Bytes())
		},
		"skip": func(r *FileReader) (Value, error) { return Value{Bytes: []byte(want)}, r.Pass() },
	} {
		for version := 15; version <= 17; version++ {
			r := NewFileReader(bytes.NewReader(templatedFile(version)))
			for range 6 {
				it, err := r.Next()
				require.NoError(t, err, name)
				require.Equal(t, object.TypeHash, it.Type)
				_, form := r.Form()
				require.Equal(t, "hash-template", form)
				v, err := read(r)
				require.NoError(t, err, name)
				require.Equal(t, want, string(v.Bytes), name)
			}
			_, err := r.Next()
			require.Equal(t, io.EOF, err, name)
		}
	}
}

// readValues returns the error that ends a file, or nil at its end.
func readValues(sp *object.Space, file []byte) error {
	for r := NewFileReader(bytes.NewReader(file)); ; {
		it, err := r.Next()
		if err == nil && it.Kind == ItemKey {
			var v Value
			if v, err = r.Value(sp, &Limits{HashEntries: 1, HashValue: 64}); err == nil {
				v.Free(sp)
			}
		}
		if err == io.EOF {
			return nil
		} else if err != nil {
			return err
		}
	}
}

func TestInvalidHashTemplates(t *testing.T) {
	one := func() *hand { return newHand(15).op(opTemplate, 0, 1).text("a") }
	for want, h := range map[string]*hand{
		"duplicate hash template 0":                one().op(opTemplate, 0, 1).text("b"),
		"hash template without fields":             one().op(opTemplate, 1, 0),
		"unknown hash template 1":                  one().key("k", byte(kindTemplateRef), 1).text("v"),
		"2 values for a hash template of 1 fields": one().key("k", byte(kindTemplatePackRef)).text(listpackOf("0", "v", "w")),
		"invalid ID":                               one().key("k", byte(kindTemplatePackRef)).text(listpackOf("x", "v")),
		"unknown format 2":                         one().key("k", byte(kindTemplate), 2),
		"duplicate field":                          one().key("k", byte(kindTemplate), 1, 2).text("a", "a", "v", "w"),
		"unknown value type 242":                   newHand(14).op(opTemplate, 0, 1).text("a"),
	} {
		require.ErrorContains(t, readValues(newerSpace(t), h.end(15)), want)
	}
}

func FuzzHashTemplates(f *testing.F) {
	f.Add(templatedFile(17)[signatureSize:])
	sp := newerSpace(f)
	f.Fuzz(func(t *testing.T, body []byte) {
		if err := readValues(sp, append([]byte("REDIS0017"), body...)); err != nil {
			require.ErrorIs(t, err, ErrCorrupt)
		}
	})
}

func TestNewerEncodingsAreRefusedByName(t *testing.T) {
	valkey := func() *hand { return &hand{Writer{Buf: []byte("VALKEY081")}} }
	require.NoError(t, readValues(newerSpace(t), valkey().key("k", 0, 1, 'v').end(81)))
	eight := make([]byte, 8)
	for want, c := range map[string]struct {
		*hand
		canSkip bool
	}{
		`key "k" has the unsupported encoding 33 (roaring bitmap) of RDB version 16`:       {newHand(16).key("k", 33, 9).text("bits"), true},
		`key "k" has the unsupported encoding 34 (set with member TTLs) of RDB version 17`: {newHand(17).key("k", 34).raw(eight...).text("pack"), true},
		`key "k" has the unsupported encoding 35 (set with member TTLs) of RDB version 17`: {newHand(17).key("k", 35).raw(eight...).raw(1, 0).text("m"), true},
		`key "k" has the unsupported encoding 23 (path hash) of RDB version 81`:            {valkey().key("k", 23).text(listpackOf("f", "v", "0")), false},
		`the value has the unsupported encoding 24 of RDB version 81`:                      {valkey().key("k", 24), false},
		`the value has the unsupported encoding 241 of RDB version 17`:                     {newHand(17).op(241), false},
	} {
		file := c.end(17)
		err := readValues(newerSpace(t), file)
		require.EqualError(t, err, want)
		require.True(t, IsUnsupported(err))

		r := NewFileReader(bytes.NewReader(file))
		r.PassModules()
		if _, err = r.Next(); c.canSkip {
			require.NoError(t, err)
			_, err = r.Next()
			require.Equal(t, io.EOF, err)
		} else {
			require.EqualError(t, err, want)
		}
	}
	_, err := NewReader([]byte{23, 0}, 81).Value(nil, &DefaultLimits)
	require.ErrorContains(t, err, "path hash")
}

func TestEmptyModuleAuxIsSkipped(t *testing.T) {
	name := "someother"
	aux := func(values ...uint64) error {
		h := newHand(9).op(opModuleAux, moduleID(name, 20)).op(moduleUint, 1)
		for _, v := range values {
			h.op(moduleUint, v)
		}
		return readValues(nil, h.op(moduleEnd).end(9))
	}
	require.NoError(t, aux())
	require.NoError(t, aux(0))
	require.ErrorContains(t, aux(0, 1), "no matching module 'someother'")
	name = "ft_index0"
	require.NoError(t, aux(1, 7), "the keys are complete without the indexes")
}

func TestShortBacklensOfRedis88(t *testing.T) {
	testrun.Tier2(t)
	for _, size := range []int{1<<14 - 1, 1<<21 - 1} {
		usual := listpackOf("f", strings.Repeat("v", size-5), "g", strings.Repeat("w", size-5))
		short := []byte(strings.NewReplacer("v\x00\xff", "v\x7f", "w\x00\xff", "w\x7f").Replace(usual))
		require.Len(t, short, len(usual)-2)
		listpack.FixHeader(short, 0)
		require.True(t, usual == string(listpack.Widen(short)))
		require.True(t, usual == string(listpack.Widen([]byte(usual))))
		for _, head := range [][]byte{{byte(kindHashPack)}, {byte(kindSetPack)}, {byte(kindQuick), 1, containerPacked}} {
			require.NoError(t, readValues(newerSpace(t), newHand(14).key("k", head...).text(string(short)).end(14)), fmt.Sprint(head))
		}
	}
}
