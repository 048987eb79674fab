// Package wallclock derives the wall clock from readings of the monotonic clock, which cost
// half as much and which workers take anyway to time their commands.
//
// A Clock keeps the offset between the two. The first conversion in each millisecond checks
// it, so a step of the system clock is noticed without a timer, also on an idle node.
package wallclock
