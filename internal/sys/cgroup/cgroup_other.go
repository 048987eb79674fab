//go:build !linux

package cgroup

import "math"

// CPUQuota is a very large number, because only Linux has cgroups.
func CPUQuota() int { return math.MaxInt32 }
