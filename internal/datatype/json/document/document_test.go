package document

import (
	"encoding/json"
	"fmt"
	"hash/maphash"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"clusternode/arena"
	"clusternode/internal/datatype"
	"clusternode/internal/testing/testrun"
	"clusternode/object"

	"github.com/stretchr/testify/require"
)

// host is an entry on the Go heap.
type host struct {
	sp    *object.Space
	enc   object.Encoding
	bytes []byte
}

func (h *host) Value() []byte                   { return h.bytes }
func (h *host) Encoding() object.Encoding       { return h.enc }
func (h *host) SetEncoding(enc object.Encoding) { h.enc = enc }
func (h *host) Space() *object.Space            { return h.sp }

func (h *host) Resize(n int) ([]byte, error) {
	old := h.bytes
	h.bytes = make([]byte, n)
	copy(h.bytes, old)
	clear(old)
	return h.bytes, nil
}

func newHost(t *testing.T, limit int64) *host {
	pool := arena.NewPool(arena.PoolOptions{Limit: limit})
	t.Cleanup(pool.Close)
	return &host{object.NewSpace(arena.New(pool), maphash.MakeSeed()), object.EncFlat, []byte{1}}
}

func (h *host) open() *Doc { return Read(datatype.ValueOf(h.sp, h.enc, h.bytes)) }

func (h *host) text() string {
	d := h.open()
	return string(d.AppendJSON(nil, d.Root))
}

func stored(d *Doc, text string) Value {
	v, _, err := d.Parse([]byte(text), nil)
	if err != nil {
		panic(err)
	}
	return d.Store(v)
}

// model is the document {"a":[elements],"o":{members}}.
type model struct {
	elements []string
	members  [][2]string
}

func (m model) text() string {
	var members []string
	for _, member := range m.members {
		members = append(members, `"`+member[0]+`":`+member[1])
	}
	return `{"a":[` + strings.Join(m.elements, ",") + `],"o":{` + strings.Join(members, ",") + `}}`
}

func randomValue(rng *rand.Rand) string {
	switch rng.IntN(150) {
	case 0:
		return `"` + strings.Repeat("s", rng.IntN(4000)) + `"`
	case 1:
		return `{"n":[` + strings.Repeat("1.5,", rng.IntN(1000)) + `null]}`
	}
	return fmt.Sprint(rng.IntN(1000))
}

// edit makes the same random changes to a document and to a copy of the model.
func (m model) edit(d *Doc, rng *rand.Rand, grow bool) model {
	m = model{slices.Clone(m.elements), slices.Clone(m.members)}
	i := rng.IntN(len(m.elements) + 1)
	del, adds := rng.IntN(len(m.elements)-i+1), rng.IntN(3)
	if grow {
		del, adds = min(del, rng.IntN(50)), rng.IntN(900)
	}
	var texts []string
	var values []byte
	for range adds {
		texts = append(texts, randomValue(rng))
		values = append(values, stored(d, texts[len(texts)-1])...)
	}
	m.elements = slices.Replace(m.elements, i, i+del, texts...)
	d.Edit(&Location{Name: []byte("a"), Index: -1}, func(a Value) Value { return d.Splice(d.RemoveRange(a, i, del), i, 0, values) })
	for range 60 {
		name, text := fmt.Sprint("m", rng.IntN(4000)), randomValue(rng)
		if !grow && len(m.members) > 0 {
			name, text = m.members[rng.IntN(len(m.members))][0], ""
		}
		switch at := slices.IndexFunc(m.members, func(member [2]string) bool { return member[0] == name }); {
		case at < 0:
			m.members = append(m.members, [2]string{name, text})
		case text == "":
			m.members = slices.Delete(m.members, at, at+1)
		default:
			m.members[at][1] = text
		}
		d.Edit(&Location{Parent: &Location{Name: []byte("o"), Index: -1}, Name: []byte(name), Index: -1}, func(old Value) Value {
			if d.Free(old); text == "" {
				return nil
			}
			return stored(d, text)
		})
	}
	return m
}

// With the low limit, some transactions run out of memory.
func TestEditsMatchAModel(t *testing.T) {
	testrun.Tier2(t)
	for _, limit := range []int64{1 << 30, 1 << 20} {
		rng, h := rand.New(rand.NewPCG(1, 2)), newHost(t, limit)
		var m model
		d := &Doc{Budget: math.MaxInt64}
		d.Root = stored(d, m.text())
		require.NoError(t, d.Save(datatype.Open(h)))
		failures := 0
		for step := range 130 {
			frozen, before := &host{h.sp, h.enc, slices.Clone(h.bytes)}, m
			if step%3 == 0 {
				h.sp.Freeze()
			}
			d = h.open()
			edited := m.edit(d, rng, step < 70)
			switch b := datatype.Open(h); {
			case d.Prepare(b) != nil:
				failures++
			case step%7 == 0:
				d.Abort(b)
			default:
				d.Commit(b)
				m = edited
			}
			require.True(t, m.text() == h.text(), "step %d", step)
			if step%3 == 0 {
				require.True(t, before.text() == frozen.text(), "snapshot at step %d", step)
				h.sp.Thaw()
			}
		}
		require.Equal(t, limit < 1<<30, failures > 0)
		d = h.open()
		require.Equal(t, d.Bytes(d.Root), d.Size())
		d.Free(d.Root)
		d.Root = True
		require.NoError(t, d.Save(datatype.Open(h)))
		require.Equal(t, object.EncFlat, h.enc)
		require.Zero(t, h.sp.Arena.Stats().Entries)
	}
}

func TestNumbersAreCanonical(t *testing.T) {
	d := &Doc{Budget: math.MaxInt64}
	v := stored(d, "[-0,1E2,0.10,0.00001,0.000001,1e15,1e16,18446744073709551615,18446744073709551616,-9223372036854775808]")
	require.Equal(t, "[-0.0,100.0,0.1,0.00001,1e-6,1000000000000000.0,1e16,18446744073709551615,1.8446744073709552e19,-9223372036854775808]", string(d.AppendJSON(nil, v)))
}

func FuzzParse(f *testing.F) {
	for _, text := range []string{`{"a":[1,-2.5e3,"\ud83d\ude00\n"],"a":null}`, `[true, false ]`, `"a long string with \"quotes\" and é"`, `01`, `[1,]`} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		d := &Doc{Budget: math.MaxInt64}
		v, _, err := d.Parse(text, nil)
		if err != nil {
			if json.Valid(text) {
				require.Regexp(t, "unicode|escape|out of range|recursion", err.Error())
			}
			return
		}
		printed := d.AppendJSON(nil, d.Store(v))
		var want, got any
		require.NoError(t, json.Unmarshal(text, &want))
		require.NoError(t, json.Unmarshal(printed, &got))
		require.Equal(t, want, got)
	})
}
