package aof

import (
	"bytes"
	"errors"
	"io"
)

// A restarted cluster primary wants to know where its AOF ends before it has read it. So the log repeats the current
// place before a seal now and then, and LastPlace counts the commands after the last one.

const (
	// placeEvery is after how many bytes the next seal comes with a place.
	placeEvery = 256 << 10
	// LastPlace reads between minPlaceWindow and maxPlaceWindow bytes at the end of the file.
	minPlaceWindow = 1 << 20
	maxPlaceWindow = 64 << 20
)

// placeTracker follows the place that a Reader would have at the end of the increment.
type placeTracker struct {
	Place       // ID "": unknown
	since int64 // bytes of commands since the last annotation
}

func (t *placeTracker) advance(n int) {
	t.Offset += int64(n)
	t.since += int64(n)
}

func (t *placeTracker) due() bool { return t.ID != "" && t.since >= placeEvery }

// LastPlace returns the place at which the files end, in a time that does not depend on their size. It verifies no
// checksum, so a load may end earlier, but not later. The ID is "" if the end of the last increment does not say.
func (l *Log) LastPlace() Place {
	if l.m.Seals.Secret == 0 || len(l.m.Incrs) == 0 { // another server may have written since
		return Place{}
	}
	last := l.m.Incrs[len(l.m.Incrs)-1]
	f, err := l.fs.Open(l.Path(last))
	if err != nil {
		return Place{} // the load reports it
	}
	defer f.Close()
	size := l.sizes[last.Name]
	for window := int64(minPlaceWindow); window <= maxPlaceWindow; window *= 4 {
		if window >= size {
			return placeAtEnd(f, 0, size)
		}
		if p := placeAtEnd(f, firstSeal(f, size-window, size, l.m.Seals.Secret), size); p.ID != "" {
			return p
		}
	}
	return Place{}
}

// firstSeal returns the offset of the first seal between from and to, or to. Unlike other annotations, a seal cannot be
// part of a value, so commands begin after it.
func firstSeal(f io.ReaderAt, from, to int64, secret uint64) int64 {
	buf := make([]byte, sealWindow+maxSeal)
	for base := from; base < to; base += sealWindow {
		b := buf[:min(int64(len(buf)), to-base)]
		if n, _ := f.ReadAt(b, base); n < len(b) {
			break
		}
		for i := 0; ; i++ {
			skip := bytes.Index(b[i:], []byte(sealPrefix))
			if skip < 0 {
				break
			}
			i += skip
			line, _, complete := bytes.Cut(b[i:min(i+maxSeal, len(b))], []byte("\r\n"))
			if s, ok := parseSeal(line); ok && complete && s.secret == secret && s.at == base+int64(i) {
				return s.at
			}
		}
	}
	return to
}

// placeAtEnd reads the commands from an offset to the end of the file, which may be cut off.
func placeAtEnd(f io.ReaderAt, from, size int64) Place {
	r := NewReader(io.NewSectionReader(f, from, size-from), from, Tail{size, size})
	var commands []byte
	var err error
	for err == nil {
		commands, err = r.Next(commands[:0])
	}
	damage, damaged := errors.AsType[*Damage](err)
	if valid := err == io.EOF || damaged && damage.Truncated; !valid || r.Place().ID == "" {
		return Place{}
	}
	return r.Place()
}
