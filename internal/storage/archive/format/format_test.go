package format

import (
	"bytes"
	"slices"
	"testing"

	"filippo.io/age"
	"github.com/stretchr/testify/require"

	"clusternode/slots"
)

var folder = Folder{"000000000000000a", "000000000000000b", "000000000000000c"}

func names() []Name {
	base := Name{Folder: folder, Kind: BaseManifest, ID: folder.Shard, Offset: 7}
	segment := Name{Folder: folder, Kind: Segment, ID: folder.Shard, Offset: 9, To: 10, Start: 1, End: 2, Number: 3}
	later := segment
	later.Offset, later.To = 10, 11
	return []Name{base, base.Part(2), base.Part(10), {Folder: folder, Kind: EndManifest}, {Folder: folder, Kind: LayoutManifest, Number: 1},
		{Folder: folder, Kind: SharedState, ID: folder.Shard}, segment, segment.Part(0), later}
}

func TestNamesParseAndSortInTheOrderOfReading(t *testing.T) {
	var texts []string
	for _, n := range names() {
		parsed, ok := ParseName(n.String())
		require.True(t, ok, n.String())
		require.Equal(t, n, parsed)
		texts = append(texts, n.String())
	}
	require.True(t, slices.IsSorted(texts))
}

func FuzzName(f *testing.F) {
	for _, n := range names() {
		f.Add(n.String())
		f.Add("../" + n.String())
	}
	f.Fuzz(func(t *testing.T, text string) {
		if _, ok := ParseName(text); ok {
			require.Regexp(t, `^([0-9a-z]+[-./])+[0-9a-z]+$`, text)
		}
	})
}

func TestObjects(t *testing.T) {
	key, err := age.GenerateHybridIdentity()
	require.NoError(t, err)
	other, err := age.GenerateHybridIdentity()
	require.NoError(t, err)
	content := bytes.Repeat([]byte("a secret "), 3*FrameSize/9)
	var b Builder
	b.Add(content[:5], Zstd)
	b.Add(content[5:2*FrameSize], Snappy)
	b.Add(content[2*FrameSize:], Zstd)
	object, err := b.Finish("name", []Mark{{1, 2}}, []age.Recipient{key.Recipient()})
	require.NoError(t, err)
	require.NotContains(t, string(object), "secret")

	d, err := Open("name", object)
	require.NoError(t, err)
	require.Equal(t, []Mark{{1, 2}}, d.Marks)
	got, err := d.Content(nil, len(content), []age.Identity{other, key})
	require.NoError(t, err)
	require.Equal(t, content, got)
	_, err = d.Content(nil, len(content)-1, []age.Identity{key})
	require.ErrorIs(t, err, ErrDamaged)
	for _, wrong := range [][]age.Identity{nil, {other}} {
		_, err = d.Content(nil, PartSize, wrong)
		require.ErrorIs(t, err, ErrKey)
	}
	require.ErrorIs(t, Verify("another name", object), ErrDamaged)
	for i := range object {
		require.ErrorIs(t, Verify("name", object[:i]), ErrDamaged)
		object[i] ^= 1
		require.ErrorIs(t, Verify("name", object), ErrDamaged)
		object[i] ^= 1
	}
}

// The body gets a valid checksum, so that the fuzzer reaches the parsers.
func FuzzObject(f *testing.F) {
	layout := &Layout{Branch: Branch{Folder: folder}, Slots: SlotSet{*slots.Full()}}
	name := layout.Name()
	add := func(object []byte) { f.Add(object[:len(object)-sumSize]) }
	add(EncodeManifest(name, layout))
	for _, codec := range []Codec{Zstd, Snappy} {
		var b Builder
		b.Add(bytes.Repeat([]byte("text"), 50), codec)
		object, _ := b.Finish("", []Mark{{1, 2}}, nil)
		add(object)
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		object := seal(name.String(), slices.Clone(body))
		if d, err := Open(name.String(), object); err == nil {
			content, _ := d.Content(nil, 1000, nil)
			require.LessOrEqual(t, len(content), 1000)
		}
		if first, again := new(Layout), new(Layout); DecodeManifest(name, object, first) == nil {
			require.NoError(t, DecodeManifest(name, EncodeManifest(name, first), again))
			require.Equal(t, first, again)
		}
	})
}

func TestANewerManifestIsRefused(t *testing.T) {
	name := names()[0]
	require.ErrorIs(t, DecodeManifest(name, seal(name.String(), []byte(`{"version":2,"size":"x"}`)), new(Base)), ErrVersion)
}
