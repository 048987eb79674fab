package coldcopy

import "testing"

func TestCopyOfTheOtherVendor(t *testing.T) {
	prefetches = !prefetches
	defer func() { prefetches = !prefetches }()
	TestCopy(t)
}
