// Package bitflip damages sample files for the tests of their readers.
//
// A test writes a small valid file, and gives each damaged copy to the code that reads it at startup. The reader must
// return the original content, or an error with the offset. [EveryBit] suits readers that work in memory, and
// [EveryByte] those that need a file on disk for each copy.
package bitflip
