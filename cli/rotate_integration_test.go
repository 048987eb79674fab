//go:build integration && !race

package cli

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/config"
	"clusternode/internal/testing/testrun"
)

// TestRotateInterrupted stops each run at each change, and restarts the node that has missed it.
func TestRotateInterrupted(t *testing.T) {
	testrun.Tier3(t)
	t.Parallel()
	for name, files := range map[string][2]string{
		"requirepass": {oldSecrets},
		"aclfile, masteruser and a first secret": {"aclfile users.acl\nmasteruser copy\nmasterauth hunter-copy\n",
			"user default on >hunter-old ~* &* +@all\nuser copy on >hunter-copy +psync +replconf +ping\n"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			g := startRotating(t, files[0], files[1])
			for _, line := range rotationRuns {
				for nth := int64(1); ; nth++ {
					got := g.rotate(failChange(g.nodes[1], nth), newValue, line)
					g.requireCompatible()
					g.restartReplica()
					if got.status == exitOK {
						require.Greater(t, nth, int64(2))
						break
					}
					require.Contains(t, got.err, "INJECTED")
				}
			}
			g.requireRotated()
		})
	}
}

// TestRotateWithoutSaving saves the printed lines, and restarts a node before and after that.
func TestRotateWithoutSaving(t *testing.T) {
	t.Parallel()
	g := startRotating(t, oldSecrets, "")
	values := strings.NewReplacer("OLD", oldValue, ">NEW", config.Quote(">"+newValue), "NEW", config.Quote(newValue))
	saved := map[string]string{"rotate-password": "requirepass OLD\nmasterauth OLD"}
	page, err := os.ReadFile("../docs/security/rotation.md")
	require.NoError(t, err)
	for _, line := range rotationRuns {
		name, _, finish := strings.Cut(line, " ")
		var result rotateResult
		require.NoError(t, json.Unmarshal([]byte(g.must(newValue, line+" --no-save --json")), &result))
		if g.restartReplica(); !finish {
			g.refused(newValue, name+" --finish --no-save", "is not accepted by "+g.nodes[1].Addr)
		}
		saved[name] = strings.Join(result.ToSave, "\n")
		require.Contains(t, string(page), saved[name])
		text := values.Replace(saved["rotate-password"] + "\n" + saved["rotate-secret"])
		require.NoError(t, os.WriteFile(filepath.Join(g.nodes[1].Dir, "secrets.conf"), []byte(text), 0o600))
		require.Contains(t, g.must(newValue, line+" --no-save"), result.ToSave[0])
		if line == "rotate-password --finish" {
			g.requireRotated() // although requirepass had the new value already
		}
		g.restartReplica()
	}
	g.requireRotated()
	main, err := os.ReadFile(filepath.Join(g.nodes[0].Dir, "main.conf"))
	require.NoError(t, err)
	require.NotContains(t, string(main), "hunter")
}

// TestRotateAsAnotherUser has only the permissions that docs/security/rotation.md lists.
func TestRotateAsAnotherUser(t *testing.T) {
	t.Parallel()
	g := startRotating(t, oldSecrets+"user admin on >hunter-admin +info +dbsize +cluster|nodes +cluster|info +config +acl|list +acl|setuser +acl|save\n", "")
	const login = " --user admin --pass hunter-admin"
	for _, line := range rotationRuns {
		g.must(newValue, line+login)
	}
	g.restartReplica()
	g.requireRotated()
	g.ask(1, "ACL", "SETUSER", "default", "nopass")
	g.refused(oldValue, "rotate-password"+login, "has no password on "+g.nodes[1].Addr)
}
