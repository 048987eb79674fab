package poll

import (
	"errors"
	"fmt"
	"strings"
	"time"
)

// TB is the part of testing.TB that this package uses.
type TB interface {
	Helper()
	Fatalf(format string, args ...any)
}

// Wait calls check until it returns nil. After Limit, Wait returns an error that wraps the last result.
func Wait(check func() error) error { return Attempts().Wait(check) }

// Wait is like the function Wait, on this schedule.
func (s Schedule) Wait(check func() error) error {
	start := time.Now()
	var err error
	for range s {
		if err = check(); err == nil {
			return nil
		}
	}
	return fmt.Errorf("timed out after %s: %w", time.Since(start).Round(time.Second), err)
}

// NoError waits until check returns nil.
func NoError(t TB, check func() error, description ...any) {
	t.Helper()
	report(t, Wait(check), description)
}

var errFalse = errors.New("the condition is false")

// Until waits until holds returns true.
func Until(t TB, holds func() bool, description ...any) {
	t.Helper()
	Attempts().Until(t, holds, description...)
}

// Until is like the function Until, on this schedule.
func (s Schedule) Until(t TB, holds func() bool, description ...any) {
	t.Helper()
	err := s.Wait(func() error {
		if !holds() {
			return errFalse
		}
		return nil
	})
	report(t, err, description)
}

// Equal waits until read returns want.
func Equal[T comparable](t TB, want T, read func() T, description ...any) {
	t.Helper()
	NoError(t, func() error {
		if got := read(); got != want {
			return fmt.Errorf("got %#v, want %#v", got, want)
		}
		return nil
	}, description...)
}

// Contains waits until the result of read contains want.
func Contains(t TB, want string, read func() string, description ...any) {
	t.Helper()
	NoError(t, func() error {
		if got := read(); !strings.Contains(got, want) {
			return fmt.Errorf("%q is not in:\n%s", want, got)
		}
		return nil
	}, description...)
}

// Passes waits until all assertions that check makes on its argument pass in the same attempt.
func Passes(t TB, check func(*Attempt), description ...any) {
	t.Helper()
	Attempts().Passes(t, check, description...)
}

// Passes is like the function Passes, on this schedule.
func (s Schedule) Passes(t TB, check func(*Attempt), description ...any) {
	t.Helper()
	report(t, s.Wait(func() error { return new(Attempt).run(check) }), description)
}

// Attempt collects the failed assertions of one attempt. It implements testify's TestingT.
type Attempt struct{ err error }

// Errorf records a failure.
func (a *Attempt) Errorf(format string, args ...any) {
	a.err = errors.Join(a.err, fmt.Errorf(format, args...))
}

// FailNow ends the attempt as failed.
func (a *Attempt) FailNow() {
	if a.err == nil {
		a.err = errFalse
	}
	panic(a)
}

func (a *Attempt) run(check func(*Attempt)) (err error) {
	defer func() {
		if r := recover(); r != nil && r != a {
			panic(r)
		}
		err = a.err
	}()
	check(a)
	return nil
}

// report fails the test if err is not nil.
func report(t TB, err error, description []any) {
	t.Helper()
	switch {
	case err == nil:
	case len(description) == 0:
		t.Fatalf("%v", err)
	case len(description) == 1:
		t.Fatalf("%v: %v", description[0], err)
	default:
		t.Fatalf("%s: %v", fmt.Sprintf(fmt.Sprint(description[0]), description[1:]...), err)
	}
}
