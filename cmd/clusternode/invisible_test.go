package main_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

func TestInvisibleCharactersAroundSecretsAreLoggedAndKept(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		conf, acl string
		warnings  []string
	}{
		"configuration file": {
			conf:     "masterauth \"hunter \"\nuser app on +@all >hunter\u200b\n",
			warnings: []string{`The value of masterauth \(.*main.conf, line 3\) ends with a space`, `A password of user "app" \(.*, line 4\) ends with a zero-width space`},
		},
		"ACL file": {
			conf: "aclfile users.acl\n", acl: "# users\r\nuser app on +@all >hunter\u200b\r\n",
			warnings: []string{`A password of user "app" \(.*users.acl, line 2\) ends with a zero-width space`},
		},
	} {
		dir := t.TempDir()
		conf := filepath.Join(dir, "main.conf")
		require.NoError(t, os.WriteFile(conf, []byte("bind 127.0.0.1\nsave \"\"\n"+c.conf), 0o600))
		require.NoError(t, os.WriteFile(filepath.Join(dir, "users.acl"), []byte(c.acl), 0o600))
		s := testserver.Start(t, program(t), testserver.Options{Dir: dir, Verb: conf})
		reply, err := s.Do("AUTH", "app", "hunter\u200b")
		require.NoError(t, err, name)
		require.Equal(t, "OK", reply.Str, name)
		for _, warning := range c.warnings {
			require.Regexp(t, warning, s.Log(), name)
		}
		require.NotContains(t, s.Log(), "hunter", name)
	}
}
