// Package heaptrim returns the Go heap's unused memory to the system after a burst of large
// requests or replies. The runtime alone takes minutes for that, because a process that has
// stopped allocating does not collect garbage.
//
// A trim is a forced collection that also releases the free pages. It runs when allocation has
// calmed down and several megabytes can be gained, and takes a bounded share of the time.
//
// Start reading at heaptrim.go.
package heaptrim
