// Package records makes values for tests of value-compression.
//
// The records resemble each other, as those of an application do, so they shrink far more with a dictionary than by
// themselves. A test that stores twice its maxmemory of them therefore fails if no dictionary is trained. They are
// generated text, and say nothing about the saving on real data; bench/compression.md measures that.
package records
