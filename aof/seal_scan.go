package aof

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"io"
	"math/bits"

	"clusternode/internal/encoding/filesum"
)

const (
	// sealWindow is how much is searched at once for seals.
	sealWindow = 1 << 20
	// maxSeal is more than the length of a seal.
	maxSeal = 80
)

// span is a range of a file.
type span struct{ from, to int64 }

// mismatch is a range of a file that does not match its checksum.
type mismatch struct {
	from, to   int64
	difference uint32 // the XOR of the stored and the actual checksum
}

// flippedBit returns the offset of the damage, if one bit in the range or one digit of the checksum explains it.
func (m mismatch) flippedBit() (offset int64, ok bool) {
	if m.difference>>(bits.TrailingZeros32(m.difference)&^3) < 16 {
		return m.to, true
	}
	offset, mask := filesum.FlippedBit(m.difference, m.to-m.from)
	return m.from + offset, mask != 0
}

func (m mismatch) damage() *Damage {
	offset, _ := m.flippedBit()
	offset = max(min(offset, m.to-1), m.from) // truncating the file there must remove the mismatch
	return &Damage{Offset: offset, Good: m.from, Reason: fmt.Sprintf("checksum mismatch in bytes %d to %d", m.from, m.to)}
}

// sealScan is the result of comparing a part of a file with its seals. The scan does not parse commands, because a
// damaged length would hide the seals after it.
type sealScan struct {
	secret   uint64
	restarts bool // the range may span restarts, before which bytes can lack a seal

	end        int64 // the offset after the last seal that is at its recorded offset
	synced     int64 // what that seal says was on the disk
	mismatches []mismatch
	unsealed   []span // the ranges before end that no seal covers
	movedTail  bool   // a seal after end is not at its recorded offset, so bytes were inserted or removed
	moved      bool   // the same for a seal before end

	closed bool // the seal at end covers no bytes, which marks a clean shutdown

	sum uint32 // of the bytes since end
}

// scanSeals verifies the bytes of f between from and to. If secret is 0, it uses that of the first seal.
func scanSeals(f io.ReaderAt, from, to int64, secret uint64, restarts bool) (*sealScan, error) {
	s := &sealScan{secret: secret, restarts: restarts, end: from, synced: from}
	buf := make([]byte, min(to-from, sealWindow+maxSeal))
	for at := from; at < to; {
		window := buf[:min(int64(len(buf)), to-at)]
		if n, err := f.ReadAt(window, at); n < len(window) {
			return nil, err
		}
		used, err := s.window(f, window, at)
		if err != nil {
			return nil, err
		}
		at += int64(used)
	}
	return s, nil
}

// window checks the seals that begin in the first sealWindow bytes of b, which is at offset base of f.
func (s *sealScan) window(f io.ReaderAt, b []byte, base int64) (used int, err error) {
	limit := min(len(b), sealWindow)
	for i := 0; ; i++ {
		skip := bytes.Index(b[i:], []byte(sealPrefix))
		i += skip
		if skip < 0 || i >= limit {
			break
		}
		line, _, complete := bytes.Cut(b[i:min(i+maxSeal, len(b))], []byte("\r\n"))
		found, ok := parseSeal(line)
		inPlace := found.at == base+int64(i)
		if ok && inPlace && s.secret == 0 {
			s.secret = found.secret
		}
		if !complete || !ok || found.secret != s.secret {
			continue
		}
		if !inPlace {
			s.movedTail = true
			continue
		}
		if err := s.check(f, found, crc32.Update(s.sum, castagnoli, b[used:i])); err != nil {
			return 0, err
		}
		used = i + len(line) + 2
		s.end, s.sum = base+int64(used), 0
	}
	limit = max(limit, used)
	s.sum = crc32.Update(s.sum, castagnoli, b[used:limit])
	return limit, nil
}

// check compares a seal with sum, the checksum of the bytes since the previous seal.
func (s *sealScan) check(f io.ReaderAt, found seal, sum uint32) (err error) {
	// If the checksum matches, what looked like a moved seal is part of a value.
	s.moved = s.moved || s.movedTail && sum != found.sum
	s.movedTail = false
	s.synced = min(found.synced, found.at)
	s.closed = found.at == s.end
	from := s.end
	if sum != found.sum && s.restarts && s.synced > from { // the first seal after a restart covers only what that process wrote
		s.unsealed = append(s.unsealed, span{from, s.synced})
		from = s.synced
		sum, err = checksum(f, from, found.at)
	}
	if sum != found.sum {
		s.mismatches = append(s.mismatches, mismatch{from, found.at, sum ^ found.sum})
	}
	return err
}

// checksum returns the CRC-32C of the bytes of f between from and to.
func checksum(f io.ReaderAt, from, to int64) (uint32, error) {
	h := crc32.New(castagnoli)
	_, err := io.CopyBuffer(h, io.NewSectionReader(f, from, to-from), make([]byte, 1+min(to-from, readAtLeast)))
	return h.Sum32(), err
}
