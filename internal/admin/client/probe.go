package client

import (
	"fmt"

	"clusternode/slots"
)

// KeyIn is a key whose slot is one of a set, which is not empty.
func KeyIn(set *slots.Set) string {
	for i := 0; ; i++ {
		if key := fmt.Sprint(ProbeKey, i); set.Has(slots.Of([]byte(key))) {
			return key
		}
	}
}
