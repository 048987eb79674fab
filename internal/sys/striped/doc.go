// Package striped has a counter that many CPUs can change at once.
//
// An atomic integer serializes its writers, because each has to fetch its cache line from the previous one. A Counter has
// a part for each processor of the Go scheduler instead. Sum adds up the parts. Estimate is for callers that read it as
// often as they change it: it reads no other processor's part, only a shared total that each part updates after it has
// changed by Step.
package striped
