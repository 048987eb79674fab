package cpus

import (
	"os"
	"os/exec"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAvailableFollowsInitialGOMAXPROCS(t *testing.T) {
	if os.Getenv("GOMAXPROCS") == "1" {
		Reserve(4)
		require.Equal(t, 1, Available())
		return
	}
	cmd := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), "GOMAXPROCS=1")
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s", out)
}

func TestReserve(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	for env, want := range map[string]int{"": 4, "x": 4, "-1": 4, "99999999999": 4, "2": 4, "4": 4, "7": 7} {
		t.Setenv("GOMAXPROCS", env)
		procs, raised := Reserve(2)
		require.Equal(t, want, procs, env)
		require.Equal(t, want, runtime.GOMAXPROCS(0), env)
		require.Equal(t, env == "2", raised, env)
	}
}
