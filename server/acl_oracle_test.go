//go:build oracle

package server

import (
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/access/acl"
	"clusternode/internal/command/core"
	"clusternode/internal/testing/testserver"
)

// aclPair is a connection to Redis 7.2 and one to a node.
type aclPair struct {
	redis *oneOf
	ours  *testClient
}

var aclVolatile = regexp.MustCompile(`(age-seconds" |timestamp-[a-z-]+" )\S+|(client-info" )\$"[^"]*"`)

// same sends a command to both servers and returns their common reply.
func (p aclPair) same(args ...string) string {
	want := aclVolatile.ReplaceAllString(p.redis.do(args...), "$1$2")
	require.Equal(p.ours.t, want, aclVolatile.ReplaceAllString(p.ours.do(args...), "$1$2"), "%q", args)
	return want
}

func startACLPair(t *testing.T) (n *testNode, dial func() aclPair) {
	bin, err := testserver.Oracle("redis72")
	require.NoError(t, err)
	s, n := testserver.Start(t, bin, testserver.Options{}), startNode(t, false)
	return n, func() aclPair {
		o := &oneOf{t: t, addr: s.Addr}
		o.c = o.dial()
		return aclPair{o, n.dial()}
	}
}

func TestACLRandomRulesAgainstOracles(t *testing.T) {
	n, dial := startACLPair(t)
	p, r := dial(), rand.New(rand.NewPCG(72, 1))
	pick := func(words ...string) string { return words[r.IntN(len(words))] }

	var specs []*core.Spec // those that Redis 7.2 has
	for _, spec := range n.s.env.Table.Specs() {
		if !strings.HasPrefix(p.redis.do("COMMAND", "INFO", spec.FullName()), "*[(null") {
			specs = append(specs, spec)
		}
	}
	categories := slices.DeleteFunc(slices.Clone(acl.Categories()), func(name string) bool {
		return strings.HasPrefix(p.redis.do("ACL", "CAT", name), "-ERR")
	})
	permission := func() string {
		switch r.IntN(8) {
		case 0, 1:
			return pick("+@", "+@", "-@") + pick(categories...)
		case 2:
			return pick("+", "-") + specs[r.IntN(len(specs))].FullName()
		case 3, 4:
			return pick("~", "%R~", "%W~", "%rw~") + pick("1", "a", "a*", "?", "[ab]*", "b:*")
		case 5:
			return "&" + pick("1", "a", "a*", "?")
		}
		return pick("+@all", "+@all", "allcommands", "-@all", "~*", "%R~*", "resetkeys", "resetkeys", "&*", "resetchannels", "resetchannels",
			"+select|1", "+DEBUG|A", "-select|1", "+config|x", "+client", "-CLIENT", "+@none", "%X~a")
	}
	withOptions := []string{
		"set K v get", "bitfield K get u8 0", "bitfield K incrby u8 0 1", "sort K limit 0 1 store K", "georadius K 0 0 1 m store K",
		"georadiusbymember K m 1 m storedist K", "zunionstore K 2 K K", "xread count 1 streams K K 0 0", "xreadgroup group g c streams K K 0 0",
		"migrate h 1  0 1 auth2 u p keys K K", "eval s 2 K K K", "fcall_ro f 1 K", "lmpop 2 K K left", "bzmpop 0 2 K K min", "mset K v K v",
		"blpop K K 0", "bitop and K K K", "pfmerge K K K", "subscribe K K", "psubscribe K K", "ssubscribe K", "select K", "debug K",
	}
	for range 300 {
		rules := []string{"ACL", "SETUSER", "u"}
		for range 1 + r.IntN(5) {
			switch r.IntN(12) {
			case 0:
				rules = append(rules, "("+permission()+" "+permission()+" "+permission()+")")
			case 1:
				rules = append(rules, pick("on", "off", "nopass", "resetpass", ">a", ">b", "<a", "reset", "clearselectors", "skip-sanitize-payload"))
			default:
				rules = append(rules, permission())
			}
		}
		p.same(rules...)
		p.same("ACL", "GETUSER", "u")
		p.same("ACL", "LIST")
		for range 25 {
			args := strings.Split(pick(withOptions...), " ")
			if r.IntN(3) > 0 {
				spec := specs[r.IntN(len(specs))]
				args = sampleCall(spec)
				for i := strings.Count(spec.FullName(), "|") + 1; i < len(args) && !spec.Is(core.MovableKeys); i++ {
					args[i] = "K"
				}
			}
			if len(args) == 2 && args[0] == "pfmerge" {
				args = append(args, "K") // without a source, Redis 7.2 does not check the destination
			}
			for i := range args {
				if args[i] == "K" {
					args[i] = pick("1", "a", "a*", "ab", "b:1", "other")
				}
			}
			p.same(slices.Concat([]string{"ACL", "DRYRUN", "u"}, args)...)
		}
	}
	for _, category := range categories {
		theirs, ours := p.redis.do("ACL", "CAT", category), p.ours.do("ACL", "CAT", category)
		for _, spec := range specs {
			if category == "blocking" && strings.HasPrefix(spec.Name, "wait") {
				continue // as in Redis 8.0
			}
			name := `"` + spec.FullName() + `"`
			require.Equal(t, strings.Contains(theirs, name), strings.Contains(ours, name), "%s in @%s", name, category)
		}
	}
}

func TestACLRepliesAgainstOracles(t *testing.T) {
	for _, proto := range []string{"2", "3"} {
		_, dial := startACLPair(t)
		clients := map[string]aclPair{"admin": dial(), "u": dial()}
		for _, p := range clients {
			p.redis.do("HELLO", proto)
			p.ours.do("HELLO", proto)
		}
		for line := range strings.SplitSeq(`admin acl help; admin acl cat x; admin acl cat a b; admin acl genpass 0; admin acl genpass x
			admin acl log x; admin acl log -1; admin acl log 1 2; admin acl load; admin acl save; admin acl deluser default; admin acl getuser u
			admin acl setuser u (+get; admin acl setuser u #x; admin acl dryrun u get; admin acl setuser u on >p +@all -incr ~a &a (+ping)
			admin acl getuser u; admin acl users; admin acl dryrun u x; admin acl dryrun u config x; admin acl dryrun u get; admin client kill user x
			u auth p; u auth u x; u HELLO 2 auth x y; u auth u p; u acl whoami; u get b; u get b; u incr a; u publish b m; u sort a by *; u sort a get #
			u eval redis.call('get','b') 0; u eval redis.call('incr','a') 0; u eval return(redis.acl_check_cmd('get','b')) 0
			u multi; u get c; u exec; u multi; u get a; u publish a m; u echo e; u ping; admin acl setuser u resetkeys resetchannels -echo; u exec
			u multi; admin acl setuser u -exec; u exec; admin acl log 100; admin acl log reset; admin acl log
			admin acl setuser default off; u reset; u ping; u auth p; u auth default p; admin acl deluser u x`, "\n") {
			for step := range strings.SplitSeq(line, ";") {
				words := strings.Fields(step)
				clients[words[0]].same(words[1:]...)
			}
		}
		counters := regexp.MustCompile(`acl_access_denied_(auth|cmd|key|channel):\d+`)
		admin := clients["admin"]
		// Redis' categories come first, in its order. Those of the registered data types follow.
		categories := strings.TrimSuffix(admin.redis.do("ACL", "CAT"), "]")
		for _, name := range acl.Categories()[strings.Count(categories, "$"):] {
			categories += ` $"` + name + `"`
		}
		require.Equal(t, categories+"]", admin.ours.do("ACL", "CAT"))
		require.Equal(t, counters.FindAllString(admin.redis.do("INFO", "stats"), -1), counters.FindAllString(admin.ours.do("INFO", "stats"), -1))
	}
}
