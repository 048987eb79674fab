// Package pausing keeps track of why commands wait and of the connections that wait, and resumes those in order. The
// server decides which commands are affected. Pause is for a whole node; Holds is for slots that change their owner.
//
// A pause can have several purposes at once, and ends with the last of them. Its atomic fields let every command check
// for it without a lock.
//
// Start reading at pause.go.
package pausing
