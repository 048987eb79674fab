package main_test

import (
	"fmt"
	"regexp"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestLocalTenants(t *testing.T) {
	t.Parallel()
	port, proxy := freePorts(t, 3), freePorts(t, 3)
	args := []string{"local", "--tenant", "jobs", "--port", strconv.Itoa(port), "--proxy-port", strconv.Itoa(proxy), "--replicas", "0", "--dir", t.TempDir()}
	password := func(p *process, name string) string {
		p.prints("Ctrl-C stops")
		found := regexp.MustCompile(fmt.Sprintf(`redis://%s:(\S+)@127.0.0.1:%d\n`, name, proxy)).FindStringSubmatch(p.output())
		require.NotNil(t, found, p.output())
		return found[1]
	}
	p := launch(t, nil, args...)
	first := password(p, "jobs")
	c := dial(t, proxy)
	require.Contains(t, c.do("GET", "a"), "NOAUTH")
	require.Equal(t, "+OK", c.do("AUTH", "jobs", first))
	require.Equal(t, "+OK", c.do("SET", "a", "1"))
	p.stop()

	p = launch(t, nil, append(args, "--tenant", "cache")...)
	require.Equal(t, first, password(p, "jobs"))
	for name, keys := range map[string]string{"jobs": ":1", "cache": ":0"} {
		c = dial(t, proxy+2)
		require.Equal(t, "+OK", c.do("AUTH", password(p, name)))
		require.Equal(t, keys, c.do("DBSIZE"))
	}
	p.stop()
}
