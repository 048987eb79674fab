package aof

import (
	"io"
	"slices"
)

// Verdict is the result of comparing a file with its checksums.
type Verdict struct {
	// Tail is for NewReader.
	Tail Tail
	// Edited reports that the file or its manifest has changed since a node wrote it, but that it may be loaded.
	Edited bool
	// Mismatch is the first change that has kept the file's length, or nil. The file must not be loaded then, unless
	// Edited is set: releases before 0.5.0 did not verify their files, and may have been serving this one.
	Mismatch *Damage
}

// Verify compares f, which has size bytes and is the content of file, with its checksums. It leaves the checksum at
// the end of an RDB to the RDB reader. If m is nil, it uses only the seals in f.
func (m *Manifest) Verify(file File, f io.ReaderAt, size int64) (Verdict, error) {
	v := verifier{f: f, size: size, Verdict: Verdict{Tail: Tail{size, size}}}
	if m == nil {
		err := v.allSeals(size)
		return v.Verdict, err
	}
	v.secret = m.Seals.Secret
	last := len(m.Incrs) > 0 && file == m.Incrs[len(m.Incrs)-1]
	start, recorded := m.prefixes[file.Name]
	var err error
	switch {
	case v.secret == 0: // another server has written since
	case start == acceptedEdit || size < start.size:
		v.Edited = true
	case recorded && file.isRDB():
		var actual prefix
		actual, err = readPrefix(file, f, size)
		v.Edited = actual != start
	case recorded:
		err = v.current(file, start, last)
	case file.Kind == KindIncr:
		err = v.legacy(m.Seals, last)
	}
	v.Edited = v.Edited || m.edited && v.Mismatch == nil
	return v.Verdict, err
}

// Verify is Manifest.Verify for a file of the log. The next Continue records an edited file as valid.
func (l *Log) Verify(file File, f io.ReaderAt, size int64) (Verdict, error) {
	v, err := l.m.Verify(file, f, size)
	if v.Edited {
		l.prefixes[file.Name] = acceptedEdit
	}
	return v, err
}

// verifier computes the Verdict for one file.
type verifier struct {
	Verdict
	f      io.ReaderAt
	size   int64
	secret uint64
}

// current verifies a file whose beginning has a checksum in the manifest.
func (v *verifier) current(file File, start prefix, last bool) error {
	if file.Kind == KindBase && v.size != start.size {
		v.Edited = true
		return nil
	}
	sum, err := checksum(v.f, 0, start.size)
	if err != nil {
		return err
	}
	if sum == start.sum {
		return v.sinceStart(start.size, last)
	}
	s, err := scanSeals(v.f, 0, v.size, v.secret, true)
	if err != nil {
		return err
	}
	whole := mismatch{0, start.size, sum ^ start.sum}
	_, oneBit := whole.flippedBit()
	switch {
	case s.movedTail && v.size != start.size && !oneBit:
		v.Edited = true
	case len(s.mismatches) > 0 && s.mismatches[0].to < start.size && !oneBit:
		v.Mismatch = s.mismatches[0].damage()
	case oneBit:
		v.Mismatch = whole.damage()
	default:
		v.Mismatch, err = s.locate(v.f, whole)
	}
	return err
}

// sinceStart verifies what one process has written, from an offset to the end of the file. If mayBeTorn is set, a power
// failure may have interrupted its last writes.
func (v *verifier) sinceStart(from int64, mayBeTorn bool) error {
	s, err := scanSeals(v.f, from, v.size, v.secret, false)
	if err != nil {
		return err
	}
	if len(s.mismatches) > 0 {
		first := s.mismatches[0]
		torn := mayBeTorn && s.unsynced(first)
		if torn { // no seal records the last fsync before a crash, so these may be acknowledged writes
			if torn, err = first.mayBeTorn(v.f); err != nil {
				return err
			}
		}
		if !torn {
			v.Mismatch = first.damage()
			return nil
		}
	}
	v.Edited = s.movedTail || s.closed && v.hasCommand(s.end)
	if mayBeTorn {
		v.Tail, err = s.tail(v.f, v.size)
	}
	return err
}

// hasCommand reports whether a complete command follows an offset.
func (v *verifier) hasCommand(from int64) bool {
	commands, _ := NewReader(io.NewSectionReader(v.f, from, v.size-from), from, v.Tail).Next(nil) // the loader reports errors
	return len(commands) > 0
}

// allSeals verifies the beginning of a file that has no prefix.
func (v *verifier) allSeals(to int64) error {
	s, err := scanSeals(v.f, 0, to, v.secret, true)
	switch {
	case err != nil:
	case len(s.mismatches) > 0:
		v.Mismatch = s.mismatches[0].damage()
	default:
		v.Edited = s.moved || s.movedTail
	}
	return err
}

// legacy verifies an increment of a release before 0.5.0. It loads the same commands as that release.
func (v *verifier) legacy(seals Seals, last bool) (err error) {
	if last {
		if v.Tail, err = ReadTail(v.f, v.size, seals); err != nil {
			return err
		}
	}
	err = v.allSeals(v.Tail.End)
	v.Edited = v.Edited || v.Mismatch != nil
	return err
}

// unsynced reports whether m is in bytes that are not known to have reached the disk.
func (s *sealScan) unsynced(m mismatch) bool { return m.from >= s.synced && !s.movedTail }

// tail says how much of the last increment, which has size bytes, has survived a power failure.
func (s *sealScan) tail(f io.ReaderAt, size int64) (Tail, error) {
	if s.movedTail {
		return Tail{size, size}, nil
	}
	if i := slices.IndexFunc(s.mismatches, s.unsynced); i >= 0 {
		return Tail{s.mismatches[i].from, s.mismatches[i].from}, nil
	}
	gap, err := firstHole(f, s.end, size)
	return Tail{Synced: s.end, End: gap}, err
}
