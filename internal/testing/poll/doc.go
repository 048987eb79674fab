// Package poll waits for conditions in tests and benchmarks. It imports only the standard library, so the tests of
// any package can use it.
//
// Until, Equal, Contains, NoError and Passes (conditions.go) fail the test if the condition does not hold within
// Limit. All but Until report the last state that they saw. Each accepts an optional description, as a format and
// its arguments. The condition runs on the caller's goroutine, so it may fail the test itself, and must not block
// indefinitely.
//
// They all loop over a Schedule (schedule.go). Code that has no test to fail, or that must give up early, uses Wait
// or ranges over a Schedule itself.
//
// Polling can miss a state that passes by itself. Hold such a state until the test has seen it, or wait for a counter.
package poll
