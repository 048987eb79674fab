package testrun

import (
	"flag"
	"fmt"
	"os"
	"testing"
)

// tier returns the highest tier of tests that runs: 1 in `go test ./...`, 2 in .ci/run and 3 in `.ci/run --all`.
// $TIER sets it. Without that, a test that -run or -fuzz names always runs.
func tier() int {
	switch text := os.Getenv("TIER"); text {
	case "1", "2", "3":
		return int(text[0] - '0')
	case "":
		named := flag.Lookup("test.run").Value.String() + flag.Lookup("test.fuzz").Value.String()
		if named != "" || os.Getenv("SOAK") != "" {
			return 3
		}
		return 1
	default:
		panic(fmt.Sprintf("TIER is %q, but must be 1, 2 or 3", text))
	}
}

// Tier2 leaves a test or a subtest out of `go test ./...`.
func Tier2(t testing.TB) { skipBelow(t, 2) }

// Tier3 leaves a test or a subtest to `.ci/run --all`.
func Tier3(t testing.TB) { skipBelow(t, 3) }

func skipBelow(t testing.TB, least int) {
	if tier() < least {
		t.Skipf("runs with TIER=%d", least)
	}
}
