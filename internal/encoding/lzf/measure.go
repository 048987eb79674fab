package lzf

// Measurer finds the length of the text of compressed data, and finds the errors that Decompress would, without
// building that text. The zero value is ready.
type Measurer struct {
	size     uint64  // of the text so far
	literals int     // bytes of the current literal run that are still to come
	repeat   [3]byte // the code of the current repeat
	have     int     // bytes in repeat
	corrupt  bool
}

// Add takes the next piece of the compressed data.
func (m *Measurer) Add(src []byte) {
	for i := 0; i < len(src); {
		switch {
		case m.literals > 0:
			n := min(m.literals, len(src)-i)
			m.literals -= n
			i += n
		case m.have == 0 && src[i] < maxLiteral:
			m.literals = int(src[i]) + 1
			m.size += uint64(m.literals)
			i++
		default:
			m.addToRepeat(src[i])
			i++
		}
	}
}

func (m *Measurer) addToRepeat(b byte) {
	m.repeat[m.have] = b
	m.have++
	control := uint64(m.repeat[0])
	length, codeSize := control>>5+2, 2
	if control >= 7<<5 {
		length, codeSize = length+uint64(m.repeat[1]), 3
	}
	if m.have < codeSize {
		return
	}
	back := control&31<<8 + uint64(b) + 1
	m.corrupt = m.corrupt || back > m.size
	m.size += length
	m.have = 0
}

// End returns ErrCorrupt unless the data was valid and its text has exactly n bytes.
func (m *Measurer) End(n uint64) error {
	if m.corrupt || m.literals > 0 || m.have > 0 || m.size != n {
		return ErrCorrupt
	}
	return nil
}
