package catalog

import (
	"errors"
	"fmt"
	"io/fs"
	"time"

	"clusternode/slots"
)

// FormatTime is how messages print a restore point.
func FormatTime(t time.Time) string { return t.UTC().Format("2006-01-02T15:04:05.000Z") }

// ObjectError reports an object that is missing or damaged. Name ends with "*" if only its beginning is known.
type ObjectError struct {
	Name string
	Err  error
}

func (e *ObjectError) Error() string {
	if errors.Is(e.Err, fs.ErrNotExist) {
		return e.Name + ": the object is missing"
	}
	return e.Name + ": " + e.Err.Error()
}

func (e *ObjectError) Unwrap() error { return e.Err }

// GapError reports that some slots cannot be restored as requested.
type GapError struct {
	At    time.Time // zero for the latest point
	Slots *slots.Set
	// Before and After are the nearest times at which all requested slots can be restored, or zero.
	Before, After time.Time
	// Stale means that Request.AcceptStale would succeed.
	Stale bool
}

func (e *GapError) Error() string {
	const most = 200
	list := e.Slots.String()
	if len(list) > most {
		list = list[:most] + "..."
	}
	text := fmt.Sprintf("the archive has no restore point at %s for slots %s", FormatTime(e.At), list)
	if e.At.IsZero() {
		text = "the archive cannot restore the latest data of slots " + list
	}
	switch {
	case e.Before.IsZero() && e.After.IsZero():
		return text + ". There is no time at which all requested slots can be restored"
	case e.After.IsZero():
		return text + ". The nearest good point is " + FormatTime(e.Before)
	case e.Before.IsZero():
		return text + ". The nearest good point is " + FormatTime(e.After)
	}
	return fmt.Sprintf("%s. The nearest good points are %s and %s", text, FormatTime(e.Before), FormatTime(e.After))
}
