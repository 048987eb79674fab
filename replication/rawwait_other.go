//go:build !linux

package replication

import (
	"sync/atomic"
	"time"
)

const haveRawWait = false

func waitWord(*atomic.Uint32, uint32, time.Duration) {}
func wakeWord(*atomic.Uint32)                        {}
