package script

import (
	"fmt"

	"clusternode/internal/script/lua"
)

// memoryLimit bounds the data that one script or library can reach, and the size of its code. Only tests change it.
var memoryLimit = 1 << 30

// tenantMemoryLimit is memoryLimit for the data of a tenant's script.
const tenantMemoryLimit = 128 << 20

// MemoryLimit returns the memory limit of a script. It is also the longest reply that Host.Call has to build.
func MemoryLimit(ofTenant bool) int {
	if ofTenant {
		return tenantMemoryLimit
	}
	return memoryLimit
}

// maxReply is the size of the largest reply of the running script.
func (v *vm) maxReply() int { return lua.MaxAllocation(MemoryLimit(v.tenant)) }

// MemoryError is the error that ends a script at its memory limit.
func MemoryError(ofTenant bool) error {
	return fmt.Errorf("ERR Script exceeded the memory limit of %d MB", MemoryLimit(ofTenant)>>20)
}

// maxReplyDepth is the nesting at which Redis 7.2 truncates a reply.
const maxReplyDepth = 7995
