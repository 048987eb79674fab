//go:build !amd64 || purego

package bitvec

func combineBlocks(op operation, dst, a, b []byte) (done int) { return 0 }

func countBlocks(p []byte) (ones int64, done int) { return 0, 0 }
