// Package chans has the non-blocking operations on channels that only signal an event.
//
// Notify is for an event that repeats. Its channel has a buffer of one, so several events may cause a single wake-up,
// and the receiver must then look for all pending work. IsClosed is for an event that happens once, such as a shutdown.
package chans
