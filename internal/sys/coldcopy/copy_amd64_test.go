package coldcopy

import (
	"testing"

	"clusternode/internal/testing/testrun"
)

func TestCopyOfTheOtherVendor(t *testing.T) {
	testrun.Tier2(t)
	prefetches = !prefetches
	defer func() { prefetches = !prefetches }()
	TestCopy(t)
}
