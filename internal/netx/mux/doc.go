// Package mux carries many channels over one connection, each with its own flow control. It does no I/O.
//
// A frame has a header of 8 bytes: the channel (32 bits), the kind (8) and a number (24), all big-endian. For a data
// frame, the number is the length of the bytes that follow. Only the side that has dialed opens channels.
//
// Each side may send reactor.Window bytes on a new channel, and then as many as the receiver grants after reading.
// The receiver can therefore always take the next frame, and a channel that is not read delays no other.
//
// Nothing is sent twice: when the connection breaks, so do its channels. Releases depend on this format and on the
// initial window.
//
// Libraries such as yamux need goroutines for each connection and block in each stream, so they cannot run on an
// event loop.
package mux
