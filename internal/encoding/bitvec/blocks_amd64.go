//go:build !purego

package bitvec

import "golang.org/x/sys/cpu"

const (
	blockSize = 64
	// maxCall bounds the bytes of one call, because assembly cannot be preempted.
	maxCall = 64 << 10
)

// nextCall is how many of the remaining bytes the next assembly call takes.
func nextCall(remaining int) int {
	if !cpu.X86.HasAVX2 {
		return 0
	}
	return min(remaining&^(blockSize-1), maxCall)
}

// combineBlocks computes a prefix of dst and returns its length.
func combineBlocks(op operation, dst, a, b []byte) (done int) {
	for n := nextCall(len(dst)); n > 0; n = nextCall(len(dst) - done) {
		combineOnce(op, dst[done:done+n], a[done:done+n], b[done:done+n])
		done += n
	}
	return done
}

// combineOnce is not inlined, so that its prologue lets the scheduler preempt the caller's loop.
//
//go:noinline
func combineOnce(op operation, dst, a, b []byte) {
	switch op {
	case opAnd:
		andAVX2(&dst[0], &a[0], &b[0], len(dst))
	case opOr:
		orAVX2(&dst[0], &a[0], &b[0], len(dst))
	case opAndNot:
		andNotAVX2(&dst[0], &a[0], &b[0], len(dst))
	case opNot:
		notAVX2(&dst[0], &a[0], len(dst))
	}
}

// countBlocks counts the set bits in a prefix of p, and also returns its length.
func countBlocks(p []byte) (ones int64, done int) {
	for n := nextCall(len(p)); n > 0; n = nextCall(len(p) - done) {
		ones += countOnce(p[done : done+n])
		done += n
	}
	return ones, done
}

//go:noinline
func countOnce(p []byte) int64 { return countAVX2(&p[0], len(p)) }

// In these functions, n is a positive multiple of blockSize.

//go:noescape
func andAVX2(dst, a, b *byte, n int)

//go:noescape
func orAVX2(dst, a, b *byte, n int)

//go:noescape
func andNotAVX2(dst, a, b *byte, n int)

//go:noescape
func notAVX2(dst, a *byte, n int)

//go:noescape
func countAVX2(p *byte, n int) int64
