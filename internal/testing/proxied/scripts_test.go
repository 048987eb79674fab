//go:build integration

package proxied

import (
	"crypto/sha1"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
	"clusternode/slots"
)

func shaOf(body string) string { return fmt.Sprintf("%x", sha1.Sum([]byte(body))) }

func TestScriptsSurviveChangesOfOwner(t *testing.T) {
	t.Parallel()
	const incr, evaluated = "return(redis.call('incr','n'))", "return(7)"
	nodes := form(t, 3)
	db := nodes.databaseOn(2)
	loader := nodes[2].client(db)
	loader.expect("SCRIPT LOAD "+incr+";EVAL "+evaluated+" 0", "$...", ":7")
	loader.Close()
	usable := func(c *conn) {
		t.Helper()
		c.expect("SET n 1;EVALSHA "+shaOf(incr)+" 0;INCR n", "+OK", ":2", ":3")
		c.expect("WATCH n;MULTI;EVALSHA "+strings.ToUpper(shaOf(evaluated))+" 0;EXEC", "+OK", "+OK", "+QUEUED", "*[:7]")
	}

	added := start(t)
	require.NoError(t, testserver.Join(nodes, added))
	nodes = append(nodes, added)
	for _, n := range nodes {
		n.awaitInfo("number_of_cached_scripts", "2")
	}
	nodes.move(slots.OfDatabase(db), nodes[2], nodes[1])
	usable(nodes[0].client(db))

	nodes[1].Crash()
	require.NoError(t, nodes[1].Restart())
	nodes[1].awaitInfo("number_of_cached_scripts", "2")
	usable(nodes[1].client(db))

	// An owner fetches what it has lost, also for a user who cannot load scripts.
	nodes.all("ACL SETUSER runner on nopass ~* +@all -eval -script")
	runner := nodes[1].client(db)
	runner.expect("AUTH runner x;EVAL return(8) 0;SCRIPT FLUSH", "+OK", "-NOPERM...", "-NOPERM...")
	nodes[1].do("SCRIPT FLUSH")
	usable(runner)
	runner.expect("EVALSHA "+shaOf("return(8)")+" 0", "-NOSCRIPT...")
	nodes[1].do("SCRIPT FLUSH")
	nodes[1].client(db).expect("SCRIPT EXISTS "+shaOf(incr)+" "+shaOf("unknown"), "*[:1 :0]")
}

func TestScriptsCoverAllShards(t *testing.T) {
	t.Parallel()
	nodes := form(t, 3)
	c := nodes[0].client(0)
	c.expect("DBSIZE", ":0") // opens the backends, so that each pipeline is one batch
	for i := range 10 {
		body, want := fmt.Sprintf("return(%d)", i), fmt.Sprintf(":%d", i)
		c.expect(fmt.Sprintf("EVAL %s 1 a;EVALSHA %s 1 b;EVALSHA %[2]s 1 c", body, shaOf(body)), want, want, want)
	}
	nodes[1].client(nodes.databaseOn(2)).expect("MULTI;SCRIPT FLUSH;EVAL return(1) 0;EXEC", "+OK", "+QUEUED", "+QUEUED", "*[+OK :1]")
	for _, n := range nodes {
		n.awaitInfo("number_of_cached_scripts", "1")
	}
	c.expect("EVALSHA "+shaOf("return(0)")+" 1 b;EVALSHA "+shaOf("return(1)")+" 1 b", "-NOSCRIPT...", ":1")
	c.expect("SCRIPT FLUSH;EVALSHA "+shaOf("return(1)")+" 1 c", "+OK", "-NOSCRIPT...")
}
