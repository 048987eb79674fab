package vectors

import (
	"encoding/binary"
	"hash/crc32"
	"io"
	"slices"
)

// A saved graph is a sequence of little-endian 32-bit words:
//
//	header   graphMagic, type, metric, dimensions, M, EF_CONSTRUCTION
//	rows     for each Ref from 0: its number of layers, which is 0 unless it has links; otherwise also
//	         its vector's checksum in two words, and for each layer the number of links and the links
//	trailer  graphIntact, or graphDiscarded if the writer has started over meanwhile
//
// The words are divided into frames. A frame has its number of words, the words, and a CRC-32 of the
// numbers and words of all frames so far. An empty frame is the end.
const (
	graphMagic     = 0x31475643 // "CVG1"
	graphDiscarded = 0
	graphIntact    = 1
	maxFrameWords  = 16 << 10
)

func (s *space) graphHeader() []uint32 {
	return []uint32{graphMagic, uint32(s.Type), uint32(s.Metric), uint32(s.Dim), uint32(s.M), uint32(s.EFConstruction)}
}

// SaveGraph writes the links of the graph, without the vectors. It writes nothing for FLAT.
//
// The store's writer continues meanwhile, so the result is not a point-in-time snapshot. It need
// not be, because LoadGraph validates every link.
func (v *View) SaveGraph(w io.Writer) error {
	g := v.store.graph
	if g == nil {
		return nil
	}
	defer v.store.reclaimer.leave(v.store.reclaimer.enter())
	generation := g.generation.Load()
	frames := frameWriter{w: w}
	words := g.graphHeader()
	for ref := range g.rows.limit.Load() {
		if words = g.appendRow(words, ref); len(words) >= maxFrameWords/2 {
			if err := frames.write(words); err != nil {
				return err
			}
			words = words[:0]
		}
	}
	trailer := uint32(graphIntact)
	if g.generation.Load() != generation {
		trailer = graphDiscarded
	}
	if err := frames.write(append(words, trailer)); err != nil {
		return err
	}
	return frames.writeFrame(nil)
}

func (l *layout) appendRow(words []uint32, ref Ref) []uint32 {
	if l.node(ref).role() != linked {
		return append(words, 0)
	}
	layers, sum := l.level(ref)+1, l.checksum(l.rows.vector(ref))
	words = append(words, uint32(layers), uint32(sum), uint32(sum>>32))
	for layer := range layers {
		count := len(words)
		words = l.list(ref, layer).appendTo(append(words, 0))
		words[count] = uint32(len(words) - count - 1)
	}
	return words
}

type frameWriter struct {
	w      io.Writer
	crc    uint32
	buffer []byte
}

func (f *frameWriter) write(words []uint32) error {
	for frame := range slices.Chunk(words, maxFrameWords) {
		if err := f.writeFrame(frame); err != nil {
			return err
		}
	}
	return nil
}

func (f *frameWriter) writeFrame(words []uint32) error {
	b := binary.LittleEndian.AppendUint32(f.buffer[:0], uint32(len(words)))
	for _, word := range words {
		b = binary.LittleEndian.AppendUint32(b, word)
	}
	f.crc = crc32.Update(f.crc, crc32.IEEETable, b)
	f.buffer = binary.LittleEndian.AppendUint32(b, f.crc)
	_, err := f.w.Write(f.buffer)
	return err
}

// readFrames returns the words of all frames. It reads nothing after the last one.
func readFrames(r io.Reader) (words []uint32, err error) {
	buffer := make([]byte, 4*(maxFrameWords+2))
	var crc uint32
	for {
		if _, err := io.ReadFull(r, buffer[:4]); err != nil {
			return nil, err
		}
		count := binary.LittleEndian.Uint32(buffer)
		if count > maxFrameWords {
			return nil, errCorrupt
		}
		end := 4 + 4*int(count)
		if _, err := io.ReadFull(r, buffer[4:end+4]); err != nil {
			return nil, err
		}
		if crc = crc32.Update(crc, crc32.IEEETable, buffer[:end]); crc != binary.LittleEndian.Uint32(buffer[end:]) {
			return nil, errCorrupt
		}
		if count == 0 {
			return words, nil
		}
		for at := 4; at < end; at += 4 {
			words = append(words, binary.LittleEndian.Uint32(buffer[at:]))
		}
	}
}
