package activity

// Command runs f, which executes commands or otherwise takes keyspace locks.
//
//go:noinline
func Command(f func()) { f() }

// File runs f, which saves or loads data.
//
//go:noinline
func File(f func()) { f() }

// FileErr is File for a function that can fail.
func FileErr(f func() error) (err error) {
	File(func() { err = f() })
	return err
}

// Gate runs f, which holds the global lock. It implies Command.
//
//go:noinline
func Gate(f func()) { f() }
