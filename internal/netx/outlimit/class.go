package outlimit

import (
	"math"

	"clusternode/config"
)

// Class says which of client-output-buffer-limit's limits hold for a connection.
type Class uint8

// The classes.
const (
	Normal Class = iota
	Replica
	PubSub
	classes
)

// Limits are the limits by class; immutable.
type Limits [classes]struct{ hard, soft, softFor int64 }

// NewLimits converts the value of client-output-buffer-limit.
func NewLimits(c config.OutputLimits) *Limits {
	var out Limits
	for class, l := range [classes]config.OutputLimit{Normal: c.Normal, Replica: c.Replica, PubSub: c.PubSub} {
		o := &out[class]
		o.hard, o.soft, o.softFor = int64(min(l.Hard, math.MaxInt64)), int64(min(l.Soft, math.MaxInt64)), l.SoftSeconds*1e9
	}
	return &out
}

// Of returns the limits of a class in bytes, where 0 is no limit, and the nanoseconds for which soft may be exceeded.
func (l *Limits) Of(class Class) (hard, soft, softFor int64) {
	o := &l[class]
	return o.hard, o.soft, o.softFor
}
