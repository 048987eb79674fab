package server

import (
	"os"
	"testing"
)

// runsSlowTests is set by the race detector and by the build tag integration.
var runsSlowTests bool

// slow leaves a test out of a plain `go test`, as the tag integration does for a whole file. CI runs it once, in its
// race step. That has -short, so a test that leaves out cases under -short must not call slow.
func slow(t *testing.T) {
	if !runsSlowTests && os.Getenv("SOAK") == "" {
		t.Skip("slow: run with -tags integration or -race")
	}
}
