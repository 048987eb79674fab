//go:build docker

package containers

import (
	"errors"
	"fmt"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

// The variables that docker-compose.yml reads.
const (
	passwordVariable = "CLUSTER_PASSWORD"
	secretVariable   = "CLUSTER_SECRET"
)

// awkward has the characters that mean something to YAML, Compose, a shell or redis.conf.
const awkward = "--port 1 \"a\" 'b $HOME ${X:-y} $$ `c` \\n #d: [e], *f é\nmaxmemory 1"

// do sends one command, after AUTH if there is a password. An error reply is an error.
func do(addr string, args ...string) (testserver.Value, error) {
	c, err := testserver.Dial(addr)
	if err != nil {
		return testserver.Value{}, err
	}
	defer c.Close()
	if password := os.Getenv(passwordVariable); password != "" {
		if v, err := c.Do("AUTH", password); err != nil || v.IsError() {
			return v, fmt.Errorf("AUTH: %v, %v", v, err)
		}
	}
	v, err := c.Do(args...)
	if err == nil && v.IsError() {
		err = errors.New(v.Str)
	}
	return v, err
}

// addPassword gives the running cluster a password and a bus secret for the rest of the test.
func addPassword(t *testing.T) {
	password, secret := awkward+" password", awkward+" secret"
	t.Setenv(passwordVariable, password)
	t.Setenv(secretVariable, secret)
	up(t)
	works(t, "password")
	for i := range nodes {
		addr := fmt.Sprintf("127.0.0.1:%d", 7001+i)
		_, err := testserver.Do(addr, "PING")
		require.ErrorContains(t, err, "NOAUTH")
		for name, want := range map[string]string{"masterauth": password, "cluster-secret": secret, "maxmemory": "0"} {
			v, err := do(addr, "CONFIG", "GET", name)
			require.NoError(t, err)
			require.Equal(t, want, v.Elems[1].Str, name)
		}
	}
	require.Contains(t, compose(t, "exec", "-T", "node-1", "/clusternode", "cluster", "call", inside, "PING"), "PONG")
}

func TestComposeRefusesHostWithoutPassword(t *testing.T) {
	for _, c := range []struct {
		host, password string
		refused        bool
	}{{"", "", false}, {"", awkward, false}, {"127.0.0.2", awkward, false}, {"127.0.0.2", "", true}} {
		t.Setenv("CLUSTER_HOST", c.host)
		t.Setenv(passwordVariable, c.password)
		out, err := composeCommand(t, project, "docker-compose.yml", "config", "--quiet").CombinedOutput()
		require.Equal(t, c.refused, err != nil, "%+v: %s", c, out)
		if c.refused {
			require.Contains(t, string(out), passwordVariable)
		}
	}
}
