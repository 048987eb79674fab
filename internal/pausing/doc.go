// Package pausing keeps track of why commands wait and of the connections that wait, and resumes those in order. The
// server decides which commands are affected. Pause is for a whole node; Holds is for slots that change their owner.
//
// Start reading at pause.go.
package pausing
