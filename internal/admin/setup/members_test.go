package setup

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/profile"
	"clusternode/internal/admin/topology"
)

// rosterOf has a member for each host name, which is also its ID.
func rosterOf(hosts string, retiring ...string) *Roster {
	r := &Roster{Retiring: retiring}
	for host := range strings.FieldsSeq(hosts) {
		r.Lines = append(r.Lines, topology.Line{ID: host, Hostname: host, Host: "10.0.0.1", Port: 6379, Linked: true})
	}
	return r
}

// withFolders returns a directory for a, b and c, to which d and e were added. That of e is older than timeToStart.
func withFolders(t *testing.T) *Result {
	r, err := Write(t.Context(), Options{Dir: t.TempDir(), Nodes: parseAll(t, "a b c")})
	require.NoError(t, err)
	ca, err := r.loadAuthority()
	require.NoError(t, err)
	added := parseAll(t, "d e")
	require.NoError(t, r.writeNodes(&writer{dir: r.dir}, added, nodeConf{autopilot: "join"}, ca, nil))
	require.NoError(t, os.Chtimes(r.Conf(added[1]), time.Time{}, time.Now().Add(-timeToStart-time.Hour)))
	return r
}

func TestProfileFollowsTheMembers(t *testing.T) {
	r := withFolders(t)
	for name, c := range map[string]struct {
		listed string
		roster *Roster
		want   string
	}{
		"retiring":            {"a b c", rosterOf("a b c", "b"), "a c"},
		"forgotten":           {"a b c d e", rosterOf("b c"), "b c d"},
		"needed again":        {"a b", rosterOf("a b c x"), "a b c"},
		"a load balancer":     {"balancer a", rosterOf("a x", "a"), "balancer"},
		"the only one":        {"x", rosterOf("x y z", "x"), "y z"},
		"of another cluster":  {"a b c", rosterOf("x y z"), "a b c"},
		"all of them retired": {"x", rosterOf("x", "x"), "x"},
	} {
		var before profile.Profile
		for _, n := range parseAll(t, c.listed) {
			before.Nodes = append(before.Nodes, n.Addr())
		}
		require.NoError(t, os.WriteFile(r.Profile(), []byte("# mine\n"+before.Text()+"tls yes\n"), 0o600))
		changed, err := c.roster.UpdateProfile(r.Profile())
		require.NoError(t, err)
		require.Equal(t, c.listed != c.want, changed, name)
		want := "# mine\nnodes " + strings.ReplaceAll(c.want+" ", " ", ":6379 ")
		require.Equal(t, strings.TrimSpace(want)+"\ntls yes\n", snapshot(t, r.dir)[profileFile], name)
	}
}

func TestRebuiltHostKeepsItsKeyAndItsOwnLines(t *testing.T) {
	r := withFolders(t)
	nodes := parseAll(t, "a b c")
	require.NoError(t, appendTo(r.Conf(nodes[0]), "loglevel verbose\n"))
	before := snapshot(t, r.dir)
	roster := rosterOf("a b c")
	roster.Lines[0].Flags = []string{"fail"}
	r = &Result{dir: r.dir, Kept: parseAll(t, "a b"), template: lines{"appendonly no", "save 1 1", "save 2 2"}}
	conf := nodeConf{template: r.template, autopilot: "join", roster: roster, secrets: secrets{"new", "newer"}}
	require.NoError(t, r.extend(&writer{dir: r.dir}, &Options{}, conf, nil, nodes, nil))
	require.Equal(t, nodes[:1], r.Rebuilt)
	require.Equal(t, nodes[1:2], r.Kept)

	c := load(t, r.Conf(nodes[0]))
	for name, want := range map[string]string{
		"cluster-autopilot": "join", "requirepass": "new", "masterauth": "new", "cluster-secret": "newer",
		"loglevel":      "verbose",
		"cluster-seeds": "a:6379 b:6379 c:6379", "appendonly": "no", "save": "1 1 2 2",
	} {
		require.Equal(t, want, c.String(name), name)
	}
	after := snapshot(t, r.dir)
	delete(before, "a-6379/"+confFile)
	require.Subset(t, after, before)
}

func TestNewClusterRequiresTwoCopiesIfItCanSpareOne(t *testing.T) {
	for name, c := range map[string]struct {
		o    Options
		want string
	}{
		"one replica":  {Options{Replicas: new(1)}, "0"},
		"two replicas": {Options{Replicas: new(2)}, "1"},
		"a cache":      {Options{Replicas: new(2), Cache: true}, "0"},
		"overridden":   {Options{Replicas: new(2), Directives: []string{"cluster-min-in-sync-replicas 2"}}, "2"},
	} {
		c.o.Dir, c.o.Nodes = t.TempDir(), parseAll(t, "a b c")
		r, err := Write(t.Context(), c.o)
		require.NoError(t, err)
		require.Equal(t, c.want, load(t, r.Conf(c.o.Nodes[0])).Get("cluster-min-in-sync-replicas")[0].Value, name)
	}
}
