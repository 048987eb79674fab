package testserver

// TB is what Start needs of a testing.TB; naming it here keeps package testing out of programs that measure.
type TB interface {
	Helper()
	Cleanup(func())
	Failed() bool
	Logf(format string, args ...any)
	Fatalf(format string, args ...any)
}
