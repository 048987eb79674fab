package keyspec

import (
	"bufio"
	"bytes"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
	"clusternode/resp"
)

func TestKeys(t *testing.T) {
	testrun.Tier2(t)
	bin, err := testserver.Ours()
	require.NoError(t, err)
	checkKeys(t, bin, "CMS.MERGE d 2 a b WEIGHTS 1 2", "TDIGEST.MERGE d 2 a b", "JSON.MSET a $ 1 b $ 2", "TS.CREATERULE a b AGGREGATION sum 1", "MSETEX 2 a 1 b 2 EX 5")
}

// checkKeys compares the results with those of the server.
func checkKeys(t *testing.T, bin testserver.Binary, more ...string) {
	c, err := client.Dial(t.Context(), testserver.Start(t, bin, testserver.Options{}).Addr, client.Credentials{})
	require.NoError(t, err)
	defer c.Close()
	reply, err := c.Do("COMMAND")
	require.NoError(t, err)
	table := Parse(reply)
	for _, command := range append(more, "RENAME a b", "ZUNIONSTORE d 2 a b WEIGHTS 1 2", "SUNIONSTORE d a b", "MSET a 1 b 2", "PFMERGE d a", "BITOP AND d a b",
		"GEORADIUS a 1 1 1 m STORE d", "GEORADIUS a 1 1 1 m", "LMPOP 2 a b LEFT", "XGROUP CREATE s g 0", "COPY a b DB 1", "BLPOP a b 0") {
		args := strings.Fields(command)
		want, err := c.Do(append([]string{"COMMAND", "GETKEYSANDFLAGS"}, args...)...)
		require.NoError(t, err)
		if keys, ok := table.Find(args).Keys(args); ok || args[0] != "GEORADIUS" { // Some servers call its specifications incomplete.
			require.Equal(t, FromReply(want), keys, command)
		}
		require.True(t, table.Find(args).Write, command)
	}
	for _, command := range []string{"SORT a STORE d", "NEW a", "GEORADIUS a 1 1 1 m STORE d STORE e", "ZUNIONSTORE d 3 a", "RENAME a"} {
		_, ok := table.Find(strings.Fields(command)).Keys(strings.Fields(command))
		require.False(t, ok, command)
	}
	require.Equal(t, 2, table["xgroup"].FirstKey)
	require.True(t, table["sort"].SeveralKeys && table["blpop"].Blocking && !table["xgroup"].SeveralKeys && !table["get"].Write)
}

func FuzzKeys(f *testing.F) {
	f.Add([]byte("*1\r\n*10\r\n+c\r\n:2\r\n*0\r\n:1\r\n:1\r\n:1\r\n*0\r\n*0\r\n*1\r\n*4\r\n+begin_search\r\n*2\r\n+spec\r\n*2\r\n+index\r\n:1\r\n"+
		"+find_keys\r\n*4\r\n+type\r\n+keynum\r\n+spec\r\n*4\r\n+firstkey\r\n:1\r\n+keystep\r\n:1\r\n*0\r\n"), "c 2 a b")
	f.Fuzz(func(t *testing.T, reply []byte, command string) {
		v, _ := resp.ReadValue(bufio.NewReader(bytes.NewReader(reply)), resp.DefaultReplyLimits) // A partial value is input too.
		args := strings.Split(command, " ")
		keys, _ := Parse(v).Find(args).Keys(args)
		for _, key := range keys {
			require.Contains(t, args, key.Name)
		}
	})
}
