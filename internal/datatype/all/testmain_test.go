package all_test

import (
	"testing"

	"clusternode/internal/testing/testrun"
)

func TestMain(m *testing.M) { testrun.Main(testrun.WithLoops{Tests: m, Loops: 4}, 1) }
