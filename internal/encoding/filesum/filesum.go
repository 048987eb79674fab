package filesum

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"iter"
	"strconv"
)

// Blank reserves the space for a checksum.
const Blank = "0000000000000000"

// State is the outcome of a verification.
type State int

// The states of a text.
const (
	Absent  State = iota // it has no checksum
	Intact               // it matches its checksum
	Edited               // its length has changed
	Damaged              // its content has changed, but not its length
)

// Result describes a verified text.
type Result struct {
	State State
	// Original is the text as it was written. It is set if the text is intact, or if the damage is in one known byte.
	Original []byte
	// Offset is the position of that byte.
	Offset int
	// InChecksum reports that the byte belongs to the checksum or its label.
	InChecksum bool

	size int
}

// Err describes the damage. It returns nil in all other states.
func (r Result) Err() error {
	switch {
	case r.State != Damaged:
		return nil
	case r.Original == nil:
		return fmt.Errorf("checksum mismatch between offset 0 and offset %d", r.size)
	}
	line := 1 + bytes.Count(r.Original[:r.Offset], []byte("\n"))
	return fmt.Errorf("checksum mismatch at offset %d, in line %d, where the byte was %+q", r.Offset, line, r.Original[r.Offset:r.Offset+1])
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Of returns the checksum of a text.
func Of(text []byte) string {
	return fmt.Sprintf("%08x%08x", uint32(len(text)), crc32.Checksum(text, castagnoli))
}

// Fill replaces the Blank after the last label with the checksum, in place, and returns text.
func Fill(text []byte, label string) []byte {
	if at := bytes.LastIndex(text, []byte(label+Blank)); at >= 0 {
		copy(text[at+len(label):], Of(text))
	}
	return text
}

// Verify checks a text that Fill has completed.
func Verify(text []byte, label string) Result {
	at := bytes.LastIndex(text, []byte(label))
	if at < 0 {
		return findDamagedLabel(text, label)
	}
	at += len(label)
	if len(text)-at < len(Blank) {
		return Result{State: Edited}
	}
	stored := string(text[at : at+len(Blank)])
	blanked := bytes.Clone(text)
	copy(blanked[at:], Blank)
	actual := Of(blanked)
	if i, ok := OnlyDifference([]byte(stored), []byte(actual)); ok {
		return Result{State: Damaged, Original: Fill(blanked, label), Offset: at + i, InChecksum: true}
	}
	r := Compare(blanked, stored)
	if r.Original != nil {
		copy(r.Original[at:], stored)
	}
	return r
}

// findDamagedLabel keeps a flipped bit in the label from turning the verification off.
func findDamagedLabel(text []byte, label string) Result {
	for bit := range 8 * len(label) {
		damaged := []byte(label)
		damaged[bit/8] ^= 1 << (bit % 8)
		at := bytes.LastIndex(text, damaged)
		if at < 0 {
			continue
		}
		original := bytes.Clone(text)
		copy(original[at:], label)
		if Verify(original, label).State == Intact {
			return Result{State: Damaged, Original: original, Offset: at + bit/8, InChecksum: true}
		}
	}
	return Result{State: Absent}
}

// DamagedLabel reports whether a text is intact except for one byte of its label. Verify finds only a flipped bit
// there.
func DamagedLabel(text []byte, label string) bool {
	for at := 0; at+len(label) <= len(text); at++ {
		if _, ok := OnlyDifference(text[at:at+len(label)], []byte(label)); ok {
			original := bytes.Clone(text)
			copy(original[at:], label)
			return Verify(original, label).State == Intact
		}
	}
	return false
}

// Compare checks a text against a result of Of.
func Compare(text []byte, stored string) Result {
	want, err := strconv.ParseUint(stored, 16, 64)
	if err != nil || want>>32 != uint64(len(text)) {
		return Result{State: Edited}
	}
	difference := uint32(want) ^ crc32.Checksum(text, castagnoli)
	if difference == 0 {
		return Result{State: Intact, Original: text}
	}
	r := Result{State: Damaged, size: len(text)}
	if offset, mask := FlippedBit(difference, int64(len(text))); mask != 0 {
		r.Offset = int(offset)
		r.Original = bytes.Clone(text)
		r.Original[offset] ^= mask
	}
	return r
}

// OnlyDifference returns the offset at which a and b differ, if they differ in exactly one byte.
func OnlyDifference(a, b []byte) (offset int, ok bool) {
	if len(a) != len(b) {
		return 0, false
	}
	for i := range a {
		if a[i] != b[i] {
			return i, bytes.Equal(a[i+1:], b[i+1:])
		}
	}
	return 0, false
}

// MaxLocated bounds the data in which FlippedBit searches. At this size, other damage passes for one bit in 0.4% of cases.
const MaxLocated = 2 << 20

// FlippedBit finds the bit of size bytes that explains difference, the XOR of their expected and actual CRC-32C.
// mask is 0 if there is no such bit.
func FlippedBit(difference uint32, size int64) (offset int64, mask byte) {
	if size <= MaxLocated {
		for offset, mask := range FlippedBits(difference, size) {
			return offset, mask
		}
	}
	return 0, 0
}

// FlippedBits is FlippedBit for any size. It yields each bit that explains difference, from the last to the first.
// Any damage has such a bit in about every 512 MiB, so the caller needs further evidence.
func FlippedBits(difference uint32, size int64) iter.Seq2[int64, byte] {
	return func(yield func(int64, byte) bool) {
		// A CRC is linear: the effect of a bit depends only on its distance from the end.
		effect := uint32(1)
		for bit := 8*size - 1; bit >= 0; bit-- {
			effect = effect>>1 ^ crc32.Castagnoli&-(effect&1)
			if effect == difference && !yield(bit/8, 1<<(bit%8)) {
				return
			}
		}
	}
}
