package main_test

import (
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

// Every node pays for the initialization of all packages, including the tools and unused features.
func TestInitializationAllocatesLittle(t *testing.T) {
	const limit = 2_200_000 // bytes; about 1.9 million are used
	p := launch(t, func(cmd *exec.Cmd) { cmd.Env = append(os.Environ(), "GODEBUG=inittrace=1") }, "version")
	require.Zero(t, p.wait())
	total := 0
	for _, line := range regexp.MustCompile(`(?m)^init .* (\d+) bytes`).FindAllStringSubmatch(p.output(), -1) {
		n, err := strconv.Atoi(line[1])
		require.NoError(t, err)
		total += n
	}
	require.Positive(t, total)
	require.Less(t, total, limit, "build large tables and regular expressions on first use, with sync.OnceValue")
}
