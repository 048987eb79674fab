package replication

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestReplconf(t *testing.T) {
	args := func(words ...string) (out [][]byte) {
		for _, w := range words {
			out = append(out, []byte(w))
		}
		return out
	}
	long := make([]byte, 256)
	for _, c := range []struct {
		words   []string
		replica bool
		want    Replconf
		do      ReplconfAction
		err     string
	}{
		{words: []string{"capa"}, err: "ERR syntax error"},
		{words: []string{}},
		{words: []string{"capa", "eof", "CAPA", "PSYNC2", "capa", "odd"}, want: Replconf{EOF: true, PSYNC2: true}},
		{words: []string{"capa", "eof", "Foo", "1"}, want: Replconf{EOF: true}, err: "ERR Unrecognized REPLCONF option: Foo"},
		{words: []string{"listening-port", "-5"}, want: Replconf{Port: -5}},
		{words: []string{"listening-port", "x"}, err: "ERR value is not an integer or out of range"},
		{words: []string{"listening-port", "99999999999999999999"}, err: "ERR value is not an integer or out of range"},
		{words: []string{"ip-address", "h"}, want: Replconf{IP: "h"}},
		{words: []string{"ip-address", string(long)}, err: "ERR REPLCONF ip-address provided by replica instance is too long: 256 bytes"},
		{words: []string{"ip-address", string(long[:255])}, want: Replconf{IP: string(long[:255])}},
		{words: []string{"ack", "5"}, do: ReplconfSilent},
		{words: []string{"ack", "5", "foo", "1"}, replica: true, want: Replconf{Ack: 5}, do: ReplconfAcked},
		{words: []string{"ack", "5", "FACK", "4"}, replica: true, want: Replconf{Ack: 5, FAck: 4}, do: ReplconfAcked},
		{words: []string{"ack", "5", "fack", "x"}, replica: true, want: Replconf{Ack: 5}, do: ReplconfSilent},
		{words: []string{"ack", "x"}, replica: true, do: ReplconfSilent},
		{words: []string{"getack", "*", "foo", "1"}, do: ReplconfGetAck},
		{words: []string{"fack", "1"}, err: "ERR Unrecognized REPLCONF option: fack"},
		{words: []string{"version", "8.1.1"}, want: Replconf{valkeyMajor: 8}},
		{words: []string{"capa", "redis-rdb", "version", "9.0.0"}, want: Replconf{valkeyMajor: 9, redisRDB: true}},
		{words: []string{"version", "9.0"}, err: "ERR Unrecognized version format: 9.0"},
		{words: []string{"version", "9.0.256"}, err: "ERR Unrecognized version format: 9.0.256"},
		{words: []string{"rdb-only", "1"}, want: Replconf{RDBOnly: true}},
		{words: []string{"rdb-only", "1", "rdb-only", "0"}},
		{words: []string{"rdb-only", "2"}, err: "ERR value is out of range, value must between 0 and 1"},
		{words: []string{"rdb-only", "x"}, err: "ERR value is not an integer or out of range"},
		{words: []string{"rdb-filter-only", ""}, want: Replconf{ExcludeData: true, ExcludeFunctions: true}},
		{words: []string{"rdb-filter-only", "FUNCTIONS functions"}, want: Replconf{ExcludeData: true}},
		{words: []string{"rdb-filter-only", "functions,x"}, want: Replconf{ExcludeData: true, ExcludeFunctions: true}, err: "ERR Unsupported rdb-filter-only option: functions,x"},
		{words: []string{"rdb-filter-only", `"x`}, err: "ERR Missing rdb-filter-only values"},
	} {
		t.Run(fmt.Sprintf("%.40q", c.words), func(t *testing.T) {
			var r Replconf
			do, err := r.Parse(args(c.words...), c.replica)
			require.Equal(t, c.err, err)
			require.Equal(t, c.want, r)
			require.Equal(t, c.do, do)
			require.Equal(t, r.ExcludeData, r.Filtered())
		})
	}
	r := Replconf{Ack: 10, FAck: 10}
	r.Parse(args("ack", "5", "fack", "11"), true)
	require.Equal(t, Replconf{Ack: 10, FAck: 11}, r)
}

func FuzzReplconf(f *testing.F) {
	f.Add([]byte("capa eof capa psync2"), false)
	f.Add([]byte("capa redis-rdb version 9.0.0"), false)
	f.Add([]byte("ack 5 fack 4"), true)
	f.Add([]byte(`rdb-filter-only "functions"`), false)
	f.Add([]byte("rdb-only 1 listening-port 7 ip-address x getack *"), false)
	f.Fuzz(func(t *testing.T, line []byte, replica bool) {
		args := bytes.Split(line, []byte{' '})
		var r, again Replconf
		do, err := r.Parse(args, replica)
		if err != "" {
			require.Equal(t, ReplconfReply, do)
			require.True(t, strings.HasPrefix(err, "ERR "))
		}
		require.LessOrEqual(t, len(r.IP), maxHost)
		if !replica {
			require.NotEqual(t, ReplconfAcked, do)
			require.Zero(t, r.Ack)
		}
		// One option at a time says the same.
		if len(args)%2 != 0 {
			return
		}
		for i := 0; i < len(args); {
			n := 2
			if word := strings.ToLower(string(args[i])); word == "ack" || word == "getack" {
				n = len(args) - i
			}
			again1, err1 := again.Parse(args[i:i+n], replica)
			if err1 != "" || again1 != ReplconfReply {
				require.Equal(t, do, again1)
				require.Equal(t, err, err1)
				break
			}
			i += n
		}
		require.Equal(t, r, again)
	})
}

func TestParsePSYNC(t *testing.T) {
	for _, c := range []struct {
		args     string
		want     Request
		failover bool
		err      string
	}{
		{"? -1", AskAll, false, ""},
		{idA + " 12", Request{idA, 12}, false, ""},
		{idA + " 12 FailOver", Request{idA, 12}, true, ""},
		{idA + " 12 other", Request{idA, 12}, false, ""},
		{idA + " x failover", Request{ID: idA}, true, "ERR value is not an integer or out of range"},
		{"? 99999999999999999999", Request{ID: "?"}, false, "ERR value is not an integer or out of range"},
	} {
		r, failover, err := ParsePSYNC(bytes.Split([]byte(c.args), []byte{' '}))
		require.Equal(t, c.want, r, c.args)
		require.Equal(t, c.failover, failover)
		require.Equal(t, c.err, err)
	}
}

func TestReceiptIsSeparateFromTheAppliedOffset(t *testing.T) {
	var r Replconf
	for _, call := range []string{"ACK 5 RACK 90", "ACK 7 RACK 80", "ACK 8 FACK 6", "ACK 8 RACK x"} {
		_, problem := r.Parse(bytes.Fields([]byte(call)), true)
		require.Empty(t, problem)
	}
	require.Equal(t, Replconf{Ack: 8, FAck: 6, RAck: 90}, r)
}
