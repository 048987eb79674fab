package main_test

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestDebugLog(t *testing.T) {
	p, port := serve(t, "--enable-debug-command", "yes")
	require.Equal(t, "+OK", dial(t, port).do("DEBUG", "LOG", "100%s done"))
	p.prints("# DEBUG LOG: 100%s done")
}
