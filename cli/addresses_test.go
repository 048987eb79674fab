package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/topology"
)

func writeProfile(t *testing.T, text string) string {
	path := filepath.Join(t.TempDir(), "profile")
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

// resolved is a command line as a subcommand gets it. ENTRY stands for a node of the profile.
type resolved struct {
	options
	args, flags string
}

// resolve connects to nothing. An underscore stands for a space inside a word.
func resolve(line string, env map[string]string) (r resolved, err error) {
	getenv := func(name string) string { return env[name] }
	r.options = defaults(getenv)
	words, _, err := parseArgs(strings.Fields(line), &r.options)
	if err != nil {
		return r, err
	}
	for i := range words {
		words[i] = strings.ReplaceAll(words[i], "_", " ")
	}
	v := lookupSubcommand(words[0])
	given, err := readArguments(v, words[1:], &r.options)
	if err != nil {
		return r, err
	}
	flags, _, err := resolveLogins(v, &given, &r.options, getenv)
	r.args = strings.Join(v.joinArguments(append(given.address, "ENTRY")[0], given.rest), " ")
	r.flags = strings.Join(flags, " ")
	return r, err
}

func TestAddressForms(t *testing.T) {
	for line, want := range map[string]string{
		"check db":                               "db:6379",
		"check db 7000":                          "db:7000",
		"check rediss://u:hunter@db/0":           "db:6379",
		"create a redis://b:1 7000":              "a:6379 b:1 127.0.0.1:7000",
		"compare redis://a/1 valkey://b/2":       "a:6379 b:6379",
		"del-node a redis://:hunter,2@b":         "a:6379 b:6379",
		"del-node a b":                           "a:6379 b",
		"call db JSON.GET k":                     "db:6379 JSON.GET k",
		"configure db save_1_1":                  "db:6379 save 1 1",
		"tenant db add jobs":                     "db:6379 add jobs",
		"tenant add jobs 7000":                   "127.0.0.1:7000 add jobs",
		"tenant add db.example jobs":             "db.example:6379 add jobs",
		"tenant list db":                         "db:6379 list",
		"voters set 3 7000":                      "127.0.0.1:7000 set 3",
		"voters set host 3":                      "host:6379 set 3",
		"voters remove ab12 host:1":              "host:1 remove ab12",
		"voters force host":                      "host:6379 force",
		"autopilot 7000 pause":                   "pause 127.0.0.1:7000",
		"autopilot pause 7000":                   "pause 127.0.0.1:7000",
		"archive list s3://b":                    "s3://b list",
		"archive keygen list":                    "keygen list",
		"restore 7000 --at 10 minutes ago --yes": "127.0.0.1:7000",
	} {
		got, err := resolve(line, nil)
		require.NoError(t, err, line)
		require.Equal(t, want, got.args, line)
	}
	for line, want := range map[string]string{
		"tenant remove a b":                          "cannot tell which word",
		"voters remove a:1 b:2":                      "cannot tell which word",
		"voters remove 10.0.0.3:1 host":              "cannot tell which word",
		"tenant add jobs":                            "With --profile",
		"call GET k":                                 "With --profile",
		"del-node a:1":                               "With --profile",
		"check redis://:hunter@a -a other":           "specify only one",
		"check redis://u:hunter@a --user v":          "another user",
		"create redis://a rediss://b":                "must all use TLS",
		"check redis://a/1":                          "remove /1",
		"backup redis://a/0":                         "remove /0",
		"import a --from redis://b/0":                "remove /0",
		"sync a --from redis://b/3":                  "--map-db 3=0",
		"restore redis://a/2":                        "--map-db 0=2",
		"restore a --from redis://:hunter@b":         "use the sync subcommand",
		"reshard a --to redis://:hunter%zz@b":        "percent-encoding",
		"compare redis://a/1 redis://b --map-db 1=2": "mutually exclusive",
	} {
		_, err := resolve(line, nil)
		require.ErrorContains(t, err, want, line)
		require.NotContains(t, err.Error(), "hunter")
	}
}

func TestURLsInOptions(t *testing.T) {
	got, err := resolve("reshard a --from redis://u:hun,ter@b:1,ab12,redis://c --to redis://u:hun,ter@d", nil)
	require.NoError(t, err)
	require.Equal(t, []string{"b:1,ab12,c:6379", "d:6379", "--user u --askpass"}, []string{got.from, got.to, got.flags})

	got, err = resolve("rebalance a --weight rediss://:hun=ter@b=2 c=1", nil)
	require.NoError(t, err)
	require.Equal(t, []string{"b:6379=2", "c=1"}, got.weights)
	require.Equal(t, "--askpass --tls", got.flags)

	got, err = resolve("sync redis://:one@a/2 --from rediss://u:two@b/1", nil)
	require.NoError(t, err)
	require.Equal(t, []string{"one", "two", "u", "b:6379"}, []string{got.who.Password, got.fromWho.Password, got.fromWho.User, got.from})
	require.Equal(t, []bool{false, true}, []bool{got.tls.on, got.fromTLS.on})
	require.EqualValues(t, map[int]int{1: 2}, got.databases)
}

func TestMisplacedURLsHideTheirPasswords(t *testing.T) {
	const url = `redis://u:a "hunter" b@127.0.0.1:1`
	for _, args := range [][]string{{url}, {"create", "--replicas", url}, {"check", "--x=" + url}, {"set-timeout", "1", url}, {"tenant", "1", "add", url}, {"archive", url, "list"}} {
		for _, format := range []string{"--quiet", "--json"} {
			got := run(t, append(args, format)...)
			require.Equal(t, exitUsage, got.status, got)
			require.NotContains(t, got.out+got.err, "hunter", args)
		}
	}
}

func TestMistypedURLsHideTheirPasswords(t *testing.T) {
	const url = "redis:/default:hunter"
	m := newMockCluster(t)
	for _, args := range [][]string{{url}, {"info", url}, {"del-node", m.addrs[0], url}} {
		got := run(t, args...)
		require.NotZero(t, got.status, got)
		require.NotContains(t, got.out+got.err, "hunter", args)
	}
	require.NotContains(t, run(t, "info", "ops:hunter@db").err, "redacted")
}

func TestOptionsInsideACommand(t *testing.T) {
	env := map[string]string{profileVariable: writeProfile(t, "nodes n1:7001")}
	for _, command := range []string{"ECHO -x", "SET k -x", "eval s 0 --foo", "DEL --replace k", "SET k --", "SET -- v"} {
		for prefix, address := range map[string]string{"call ": "ENTRY ", "call n1 -q ": "n1:7001 ", "call 7000 ": "127.0.0.1:7000 "} {
			got, err := resolve(prefix+command, env)
			require.NoError(t, err, command)
			require.Equal(t, address+command, got.args)
		}
	}
	for _, command := range []string{"ACL DELUSER bob --profile other", "DBSIZE --profile other", "del -q k", "GET k -a hunter", "GET k --pass=hunter", "FLUSHALL SYNC --only-masters"} {
		_, err := resolve("call "+command, env)
		require.ErrorContains(t, err, "put options before the command", command)
		require.NotContains(t, err.Error(), "hunter")
		for prefix, address := range map[string]string{"call -- ": "ENTRY ", "call a:1 ": "a:1 "} {
			got, err := resolve(prefix+command, env)
			require.NoError(t, err, command)
			require.Equal(t, address+command, got.args)
		}
	}
}

func TestProxyPortAdviceKeepsTheScope(t *testing.T) {
	const tenantURL = "redis://jobs:hunter@p:1"
	advise := func(line string, proxy topology.ProxyPortError) error {
		line = strings.ReplaceAll(line, "$J", tenantURL)
		r, err := resolve(line, nil)
		require.NoError(t, err, line)
		v := lookupSubcommand(strings.Fields(line)[0])
		return adviseClientPort(&proxy, v, strings.Fields(r.args), &r.options, &topology.Access{Flags: strings.Fields(r.flags)})
	}
	tenant := topology.ProxyPortError{Addr: "p:1", Tenant: "jobs"}
	for line, want := range map[string]string{
		"call $J FLUSHALL":                 "redis-cli -u URL",
		"import $J --from x":               "sync --tenant",
		"sync $J --from x --replace":       "--from-tenant",
		"compare $J $J --tenant jobs":      "--from-tenant",
		"backup $J --to d --tenant others": "administrator",
		"tenant $J remove others":          "administrator",
		"configure $J --reset":             "administrator",
	} {
		err := advise(line, tenant)
		require.ErrorContains(t, err, want, line)
		require.Empty(t, recommended(err.Error()), line)
	}
	for line, want := range map[string]string{
		"sync $J/0 --from redis://x/3 --tenant jobs --replace": "sync --from x:6379 --tenant jobs --replace --map-db '3=0' --askpass HOST:PORT",
		"sync redis://x/3 --from $J/0 --tenant t":              "sync --from HOST:PORT --tenant t --map-db '0=3' --from-askpass --from-tenant jobs x:6379",
		"compare redis://x/3 $J/0 --from-tenant t":             "compare --from-tenant t --map-db '3=0' --askpass --tenant jobs x:6379 HOST:PORT",
	} {
		require.Equal(t, []string{want}, recommended(advise(line, tenant).Error()), line)
	}
	balanced := topology.ProxyPortError{Addr: "p:1", ClientAddr: "n:2"}
	for line, want := range map[string]string{
		"sync redis://p:1/1 --from redis://x/3": "sync --from x:6379 --map-db '3=1' n:2",
		"rebalance p:1 --weight a=1 b=0":        "rebalance --weight 'a=1' --weight 'b=0' n:2",
		"call p:1 SET k p:1":                    "call n:2 SET k p:1",
		"call p:1 SET k $J":                     "call n:2",
		"call -- p:1 DEL --cluster-yes":         "call -- n:2 DEL --cluster-yes",
	} {
		require.Equal(t, []string{want}, recommended(advise(line, balanced).Error()), line)
	}
	balanced.ClientTLS = true
	require.Equal(t, []string{"import --tls --from redis://x:6379 n:2"}, recommended(advise("import rediss://p:1 --from x", balanced).Error()))
}

func TestTimesAndSizesInOptions(t *testing.T) {
	got, err := resolve("restore a --at before:10m ago --max-memory 1.5gb", nil)
	require.NoError(t, err)
	require.EqualValues(t, 3<<29, got.restore.maxMemory)
	require.Equal(t, 10*time.Minute, time.Since(got.restore.before).Round(5*time.Minute))

	got, err = resolve("tenant a set jobs --maxmemory 1GiB --script-time-limit 2s --timeout 1m30s", nil)
	require.NoError(t, err)
	require.Equal(t, []string{"maxmemory", "1073741824", "script-time-limit", "2000"}, got.tenantSettings)
	require.Equal(t, 90*time.Second, got.timeout)
}

func TestProfileSuppliesTheAddress(t *testing.T) {
	env := map[string]string{profileVariable: writeProfile(t, "nodes n1:7001 n2:7002 n2:7003")}
	lines := map[string]string{
		"call JSON.GET k": "ENTRY JSON.GET k", "call ping": "ENTRY ping", "call n1 PING": "n1:7001 PING", "call 7000 PING": "127.0.0.1:7000 PING",
		"configure save_1_1": "ENTRY save 1 1", "configure other": "other:6379",
		"add-node n9": "n9:6379 ENTRY", "del-node n1": "ENTRY n1", "compare n1": "n1:6379 ENTRY", "set-timeout 5000": "ENTRY 5000",
		"failover ab12": "ENTRY ab12", "failover n2:7003": "n2:7003",
		"tenant add jobs": "ENTRY add jobs", "tenant list jobs": "ENTRY list jobs", "tenant list 7000": "127.0.0.1:7000 list",
		"voters set 3": "ENTRY set 3", "voters remove n1:7001": "ENTRY remove n1:7001", "autopilot pause": "pause ENTRY", "archive verify": "ENTRY verify",
	}
	for _, v := range subcommands {
		if v.least == 1 && !v.withoutProfile {
			lines[v.name] = "ENTRY"
		}
	}
	for line, want := range lines {
		got, err := resolve(line, env)
		require.NoError(t, err, line)
		require.Equal(t, want, got.args, line)
	}
	_, err := resolve("add-node n2", env)
	require.ErrorContains(t, err, "the profile has 2 nodes on n2")
}

func TestProfilePrecedence(t *testing.T) {
	path := writeProfile(t, "nodes n1\nuser ops\npassword hunter\ntls yes\ncacert /ca.crt")
	env := map[string]string{profileVariable: path, "REDISCLI_AUTH": "stale"}
	for line, want := range map[string]struct {
		user, password, cacert, flags string
	}{
		"check":                    {"ops", "hunter", "/ca.crt", ""},
		"check other:1":            {"ops", "hunter", "/ca.crt", ""},
		"check -a own --cacert /x": {"ops", "own", "/x", "--askpass --cacert /x"},
		"check rediss://:own@n1":   {"default", "own", "/ca.crt", "--user default --askpass --tls"},
		"check redis://u:own@n1":   {"u", "own", "", "--profile  --user u --askpass"},
		"check n1 --profile=":      {"", "stale", "", "--profile "},
		"import --from old":        {"ops", "hunter", "/ca.crt", ""},
		"sync --from old":          {"ops", "hunter", "/ca.crt", ""},
		"compare old":              {"ops", "hunter", "/ca.crt", ""},
	} {
		got, err := resolve(line, env)
		require.NoError(t, err, line)
		require.Equal(t, []string{want.user, want.password, want.cacert, want.flags}, []string{got.who.User, got.who.Password, got.tls.cacert, got.flags}, line)
		require.Equal(t, want.cacert != "", got.tls.on, line)
		require.Empty(t, got.fromWho.User+got.fromWho.Password, line)
		require.Zero(t, got.fromTLS, line)
	}
	got, err := resolve("check --profile "+path, nil)
	require.NoError(t, err)
	require.Equal(t, "--profile "+path, got.flags)
}
