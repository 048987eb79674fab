package families

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/command/core"
	"clusternode/internal/testing/commandtest"
)

// Events of classes that are off are not reported.
func TestEventClasses(t *testing.T) {
	n := commandtest.NewNode(t)
	log := commandtest.ListenTo(n)
	for _, c := range []struct {
		class core.NotifyClass
		args  []string
		want  []string
	}{
		{core.NotifyGeneric, []string{"SET", "a", "1", "EX", "100"}, []string{"expire a"}},
		{core.NotifyNew, []string{"LPUSH", "l", "1"}, []string{"new l"}},
		{core.NotifyList, []string{"LPOP", "l"}, []string{"lpop l"}},
		{core.NotifyKeyMiss, []string{"GET", "none"}, []string{"keymiss none"}},
		{core.NotifyHash | core.NotifyZSet, []string{"GET", "none"}, nil},
		{0, []string{"SET", "a", "1"}, nil},
	} {
		n.Ctx.Env.Settings.Notify.Store(int64(c.class))
		n.Do(c.args...)
		require.Equal(t, c.want, log.Take(), "%v %s", c.class, c.args)
	}
}

// Fields whose time has passed go when the hash is opened for a change; in Redis
// they go in the background, with the same events.
func TestExpiredFieldEvents(t *testing.T) {
	n := commandtest.NewNode(t)
	log := commandtest.ListenTo(n)
	n.Do("HSET", "h", "a", "1", "b", "2")
	n.Do("HPEXPIRE", "h", "10", "FIELDS", "1", "a")
	n.Ctx.Now += 11
	log.Take()
	n.Do("HGET", "h", "a")
	require.Empty(t, log.Take())
	n.Do("HSET", "h", "b", "3")
	require.Equal(t, []string{"hexpired h", "hset h"}, log.Take())
	n.Do("HPEXPIRE", "h", "10", "FIELDS", "1", "b")
	n.Ctx.Now += 11
	log.Take()
	n.Do("HSET", "h", "c", "3")
	require.Equal(t, []string{"hexpired h", "del h", "new h", "hset h"}, log.Take())
}

// The lists of the files and of what handlers report are the same: an event that
// no file has was never compared with a real server.
func TestEventsAreRecorded(t *testing.T) {
	call := regexp.MustCompile(`(?:Notify|CollectionChanged)\((?:\w+, )*(?:core\.)?Notify\w+, "([^"]+)"`)
	sources, err := filepath.Glob("../*/*.go")
	require.NoError(t, err)
	files, err := filepath.Glob("../*/testdata/events/*.txt")
	require.NoError(t, err)
	recorded := []string{"hexpired"}                           // needs time to pass: TestExpiredFieldEvents
	recorded = append(recorded, "overwritten", "type_changed") // in testdata/recent
	for _, path := range files {
		for _, s := range commandtest.ReadEvents(t, path) {
			for _, e := range s.Events {
				name, _, _ := strings.Cut(e, " ")
				recorded = append(recorded, name)
			}
		}
	}
	calls := 0
	for _, path := range sources {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		for _, m := range call.FindAllStringSubmatch(string(text), -1) {
			require.True(t, slices.Contains(recorded, m[1]), "%s: %s", path, m[1])
			calls++
		}
	}
	require.Greater(t, calls, 60, "the pattern no longer finds the handlers' notifications")
}

// Every command that writes is in the files; those that wait for keys are in
// testdata/talks.
func TestEventsCoverCommands(t *testing.T) {
	elsewhere := strings.Fields("blpop brpop blmove brpoplpush blmpop bzpopmin bzpopmax bzmpop restore-asking trimslots")
	n := commandtest.NewNode(t)
	seen := map[*core.Spec]bool{}
	files, err := filepath.Glob("../*/testdata/events/*.txt")
	require.NoError(t, err)
	for _, path := range files {
		for _, step := range commandtest.ReadEvents(t, path) {
			if step.Args != nil {
				s, _ := n.Ctx.Env.Table.Resolve(commandtest.ByteArgs(step.Args...))
				seen[s] = true
			}
		}
	}
	for _, s := range n.Ctx.Env.Table.Specs() {
		if s.Handler != nil && s.Is(core.Write) && !s.Is(core.Admin) && !slices.Contains(elsewhere, s.Name) {
			require.True(t, seen[s], "%s is in no file of testdata/events", s.FullName())
		}
	}
}
