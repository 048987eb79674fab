//go:build !linux

package chaos

import (
	"errors"
	"time"
)

func delaySyncs(func() time.Duration) error { return errors.New("fsync can be delayed on Linux only") }

func holdSyncs(func(int, func())) error { return delaySyncs(nil) }
