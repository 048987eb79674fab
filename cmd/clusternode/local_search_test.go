package main_test

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestLocalSearch(t *testing.T) {
	t.Parallel()
	port := freePorts(t, 3)
	args := []string{"local", "--port", strconv.Itoa(port), "--replicas", "0", "--dir", t.TempDir()}
	p := launch(t, nil, append(args, "--search")...)
	p.prints("Ctrl-C stops")
	require.Equal(t, "+OK", dial(t, port).do("FT.CREATE", "i", "SCHEMA", "t", "TEXT"))
	p.stop()

	p = launch(t, nil, args...) // The directory remembers the option.
	p.prints("Ctrl-C stops")
	require.Equal(t, "+OK", dial(t, port+1).do("FT.DROPINDEX", "i", "DD"))
	p.stop()
}
