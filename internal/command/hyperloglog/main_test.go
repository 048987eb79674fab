package hyperloglog_test

import (
	"testing"

	"clusternode/internal/command/families"
	"clusternode/internal/testing/commandtest"
)

func TestMain(m *testing.M) { commandtest.Main(m, families.All) }

func TestRecordings(t *testing.T) { commandtest.Replay(t) }
