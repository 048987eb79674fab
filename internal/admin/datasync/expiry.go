package datasync

import "fmt"

// expiryShift is added to expiration times for a target without import mode: about 1,100 years, in milliseconds.
// Twice this value is the limit of Redis for hash fields.
const expiryShift = 1 << 45

// shiftExpiry keeps the order of times, so the GT and LT options give the same result as on the source. The result
// shows whether it was shifted, so restoring a key twice is harmless.
func shiftExpiry(at int64) (int64, error) {
	switch {
	case at < expiryShift:
		return at + expiryShift, nil
	case at >= 2*expiryShift:
		return at, nil
	}
	return 0, fmt.Errorf("the expiration time %d is between the years 3084 and 4199, which sync reserves on a target without import-mode: change the TTL on the source", at)
}

// OriginalExpiry returns the source's expiration time for one on a target without import mode, and whether they differ.
func OriginalExpiry(at int64) (original int64, shifted bool) {
	if at > expiryShift && at < 2*expiryShift {
		return at - expiryShift, true
	}
	return at, false
}

func (t *Target) shiftsTTLs() bool { return !t.ImportMode && !t.WholeValues }

// expiry returns the time to give the target for an expiration time of the source, in Unix milliseconds.
func (t *Target) expiry(at int64) (int64, error) {
	at = max(at, 1) // Commands reject lower times, or take 0 for no TTL.
	if !t.shiftsTTLs() {
		return at, nil
	}
	return shiftExpiry(at)
}

// TTLKind is what a TTL belongs to.
type TTLKind uint8

// The kinds of TTLs.
const (
	KeyTTL TTLKind = iota
	FieldTTL
)

// noteExpiry tells the host about a key that may get a shifted expiration time.
func (a *applier) noteExpiry(key []byte, kind TTLKind) {
	if a.target.shiftsTTLs() {
		db, _ := a.target.Layout.target(a.out.db)
		a.host.Shifted(db, key, kind)
	}
}

// fieldExpiry is expiry for a hash field of a.key.
func (a *applier) fieldExpiry(at int64) (int64, error) {
	a.target.fieldTTLs.Store(true)
	a.noteExpiry(a.key, FieldTTL)
	return a.target.expiry(at)
}

// HasFieldTTLs reports whether a hash field TTL was sent to the target.
func (t *Target) HasFieldTTLs() bool { return t.fieldTTLs.Load() }
