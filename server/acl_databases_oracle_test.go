//go:build oracle

package server

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

func TestACLDatabasesAsInValkey(t *testing.T) {
	theirs := startNewer(t, "valkey91", testserver.Options{})
	_, port := startPort(t, false)
	c, err := testserver.Dial("127.0.0.1:" + port)
	require.NoError(t, err)
	defer c.Close()
	same := func(lines string) {
		for line := range strings.SplitSeq(lines, ";") {
			ours, err := c.Do(strings.Fields(line)...)
			require.NoError(t, err)
			require.Equal(t, theirs(strings.Fields(line)...).String(), ours.String(), line)
		}
	}
	for rule := range strings.FieldsSeq("db=1 db=3,1,1 DB=2 db= db=1, db=,1 db=x db=-1 db=2147483647 db=2147483648 db=01 db+=1 resetdbs (db=2) (+get)") {
		same("acl setuser u " + rule + "; acl getuser u")
	}
	same(`acl setuser u reset on nopass ~* &* +@all db=1,2; acl dryrun u get k; acl dryrun u select 5; acl dryrun u swapdb 1 5; auth u x;
		get k; dbsize; keys *; watch k; flushdb; ping; publish c m; spublish c m; eval return 0; swapdb 1 2; select 0; select 99; select x; select -1;
		multi; select 1; set k v; exec; multi; select 3; get k; exec; move k 3; move k 99; move k x; move k 2; copy a b; swapdb 1 3; flushall; flushdb;
		eval return(redis.pcall('select',3)) 0; eval return(redis.acl_check_cmd('select',3)) 0; eval return(redis.call('select',2)) 0;
		multi; acl setuser u db=2; get k; exec; acl setuser u -get resetkeys; get k; set k v; acl setuser u (+set ~x); get k; set k v; set x v;
		acl setuser u alldbs; flushall`)
}
