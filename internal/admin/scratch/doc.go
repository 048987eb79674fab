// Package scratch is a file system for the temporary data of tools, which may have been decrypted.
//
// All its files are blocks of one unnamed file in TMPDIR. The kernel frees that file however the process ends, and any
// number of files need one descriptor. fs.go has the names, file.go the contents, and blocks.go the allocation.
// buffer.go holds a single stream in an unnamed file of its own.
package scratch
