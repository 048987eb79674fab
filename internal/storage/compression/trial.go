package compression

// A Trial compresses values by the rules of a node, and stores nothing. Tools estimate a saving with it. The zero value
// is usable. It belongs to one goroutine.
type Trial struct {
	library Library
	group   *Group
	buf     []byte
}

// SetDataSize is Library.SetDataSize.
func (t *Trial) SetDataSize(bytes int64) { t.library.SetDataSize(bytes) }

// Begin starts with the values of one kind of one database, of which a node has so many bytes. It trains on the samples
// if that node would train, and returns the memory of the dictionary.
func (t *Trial) Begin(bytes int64, samples [][]byte) (dictionaryBytes int) {
	t.group = t.library.NewGroup(nil)
	k := &t.group.kinds[Strings]
	k.seen = bytes
	k.window = maxWindow // Compress must start no training.
	if len(samples) == 0 || bytes < firstWindow+minSamples || !t.library.hasRoomLocked(k) {
		return 0
	}
	codec, _ := improve(nil, samples)
	if codec == nil {
		return 0
	}
	k.current.Store(&dictionary{codec: codec}) // It needs no Index, because nothing is decompressed.
	t.library.bytes.Add(int64(codec.Size()))
	return codec.Size()
}

// Stored returns the bytes that a node would store for a value, including Overhead.
func (t *Trial) Stored(value []byte) int {
	var ok bool
	if t.buf, _, ok = t.group.Compress(Strings, t.buf[:0], value, false); !ok {
		return len(value)
	}
	return len(t.buf) + Overhead
}
