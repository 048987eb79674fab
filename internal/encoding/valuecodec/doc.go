// Package valuecodec compresses values that stay in memory, with zstd and with dictionaries that it trains itself.
//
// Start with dictionary.go. [Train] makes a [Dictionary] from sample values (train.go, segments.go), and a nil
// *Dictionary compresses without one. The output has no header: the caller stores the plain length and remembers the
// dictionary (frame.go). It may change with any release, so it must never reach a file or another process.
//
// All dictionaries share one decoder (decoder.go) and a few encoders (encoder.go). Both are created on first use.
// Decompressing costs the same whichever dictionary came before. Compressing does not: an encoder must index a
// dictionary before it can use it, which takes as long as compressing dozens of small values. Callers with many
// dictionaries should therefore compress values in groups that share one.
package valuecodec
