package keyimport

import (
	"testing"

	"clusternode/internal/testing/testrun"
)

func TestMain(m *testing.M) { testrun.Main(m, 1) }
