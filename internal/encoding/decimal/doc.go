// Package decimal is the fast path of C's strtod for what clients usually send: counters, timestamps and scores with up
// to 19 digits. It rounds as strtod does, and declines all other text, so each caller keeps its own rules
// for white space, hexadecimal numbers and ranges. A sorted set in a listpack stores its scores as such text, and reads
// several of them for each search.
package decimal
