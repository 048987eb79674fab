// Package varint reads and writes messages that consist of unsigned varints and length-prefixed strings.
package varint
