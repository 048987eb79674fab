package arch

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// TestOnePathForCommands keeps handlers behind the stages of server/dispatch.go, and kinds of clients behind the scope.
func TestOnePathForCommands(t *testing.T) {
	files, err := filepath.Glob("../../../server/*.go")
	require.NoError(t, err)
	for _, rule := range []struct{ code, onlyIn, instead string }{
		{`\.Handler\(&`, `^propagate\.go$`, "call worker.run"},
		{`\.runHandler\(`, `^dispatch\.go$`, "call worker.run"},
		{`\.parked(, [\w.]+)* = `, `^park\.go$`, "call conn.park or worker.resume"},
		{`core\.Client(Proxied|Tenant)\b`, `^(scope|prox)`, "ask the client's scope"},
	} {
		code, used := regexp.MustCompile(rule.code), false
		for _, file := range files {
			text, err := os.ReadFile(file)
			require.NoError(t, err)
			if !strings.HasSuffix(file, "_test.go") && code.Match(text) {
				used = true
				assert.Regexp(t, rule.onlyIn, filepath.Base(file), "instead of %s, %s", code.Find(text), rule.instead)
			}
		}
		assert.True(t, used, "the rule for %s is out of date", rule.code)
	}
}
