package aof

import (
	"bytes"
	"io"
)

// A loss of power leaves what was synced, and of what was not any part: nothing,
// the length without the bytes, some blocks and not others. Where bytes are missing a
// file system shows zeros. The last seal tells from where on that may have happened.

// Tail is what is known of the end of a file that may have been written when the power
// went.
type Tail struct {
	// Synced: what comes before was on the disk. Damage behind it is no reason to
	// distrust the file.
	Synced int64
	// End is the offset at which reading has to end: behind it bytes are missing.
	End int64
}

// hole is the least that a disk loses.
const hole = 512

// ReadTail looks at the end of the last increment, a file of size bytes; seals is what the
// log's manifest says. Where others have written nothing is known: Synced and End are
// size then.
func ReadTail(f io.ReaderAt, size int64, seals Seals) (Tail, error) {
	if seals.Secret == 0 || size < seals.From {
		return Tail{size, size}, nil
	}
	s, err := scanSeals(f, seals.From, size, seals.Secret, true)
	if err != nil {
		return Tail{size, size}, err
	}
	return s.tail(f, size)
}

// firstHole returns the offset of the first bytes from on that are missing, to if
// there are none.
func firstHole(f io.ReaderAt, from, to int64) (int64, error) {
	r := io.NewSectionReader(f, from, to-from)
	var block [hole]byte
	for at := from; at < to; {
		b := block[:min(hole-at%hole, to-at)]
		if _, err := io.ReadFull(r, b); err != nil {
			return 0, err
		}
		if len(bytes.Trim(b, "\x00")) == 0 && (len(b) == hole || at == from) {
			return at, nil
		}
		at += int64(len(b))
	}
	return to, nil
}
