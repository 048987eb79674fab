package all_test

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/jsoncases"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
	"clusternode/resp"
)

const jsonRecording = "testdata/json-redis88.txt.gz"

// sortedJSON returns a document with its members in the order of their names.
func (n *node) sortedJSON(key string) string {
	return n.sortMembers(n.do("JSON.GET", key))
}

func (n *node) sortMembers(reply resp.Value) string {
	if reply.Null {
		return "missing"
	}
	var v any
	in := json.NewDecoder(strings.NewReader(reply.Str))
	in.UseNumber()
	require.NoError(n.t, in.Decode(&v))
	text, err := json.Marshal(v)
	require.NoError(n.t, err)
	return string(text)
}

// normalizeJSONReply drops the error code ERR, which Redis often omits, and the spelling of doubles.
func normalizeJSONReply(v *resp.Value) {
	if v.IsError() {
		v.Str = strings.TrimPrefix(strings.TrimPrefix(v.Str, "ERR "), "Err ")
	}
	if f, err := strconv.ParseFloat(v.Str, 64); err == nil && v.Type == ',' {
		v.Str = strconv.FormatFloat(f, 'g', -1, 64)
	}
	for i := range v.Elems {
		normalizeJSONReply(&v.Elems[i])
	}
}

// jsonOutcomes returns a line with the reply and the resulting document for each case. Half of them use RESP3.
func (n *node) jsonOutcomes(cases []jsoncases.Case) (lines []string) {
	for i, c := range cases {
		if i == len(cases)/2 {
			n.do("HELLO", "3")
		}
		n.do(c.Create...)
		reply := n.try(c.Command...)
		normalizeJSONReply(&reply)
		line := reply.String()
		if reply.IsError() { // Redis may have changed some matches
			n.do("DEL", c.Key)
		} else {
			line += " " + n.sortedJSON(c.Key)
		}
		lines = append(lines, line)
	}
	return lines
}

func (n *node) replicate(primary *node) *node {
	n.do("REPLICAOF", "127.0.0.1", primary.port)
	n.awaitInfo("master_link_status", "up")
	return n
}

func (n *node) awaitKey(key string) {
	poll.Equal(n.t, "1", func() string { return n.do("EXISTS", key).Str }, key)
}

func (n *node) requireSameJSON(primary *node, cases []jsoncases.Case) {
	primary.do("SET", "end", "1")
	n.awaitKey("end")
	readAll := words{"JSON.MGET"}
	for _, c := range cases {
		readAll = append(readAll, c.Key)
	}
	readAll = append(readAll, ".")
	want, got := primary.do(readAll...).Elems, n.do(readAll...).Elems
	for i, c := range cases {
		require.Equal(n.t, n.sortMembers(want[i]), n.sortMembers(got[i]), "%v", c)
	}
}

// recordJSON also checks a replica of Redis.
func recordJSON(t *testing.T, modules string, cases []jsoncases.Case) {
	bin, err := testserver.Oracle("redis88")
	require.NoError(t, err)
	s := testserver.Start(t, bin, testserver.Options{Args: words{"--loadmodule", filepath.Join(modules, "rejson.so"), "--repl-diskless-sync-delay", "0"}})
	redis := node{t: t, addr: s.Addr, port: strconv.Itoa(s.Port)}.connect()
	replica := start(t).replicate(redis)
	var file bytes.Buffer
	out := gzip.NewWriter(&file)
	_, err = io.WriteString(out, strings.Join(redis.jsonOutcomes(cases), "\n"))
	require.NoError(t, err)
	require.NoError(t, out.Close())
	require.NoError(t, os.WriteFile(jsonRecording, file.Bytes(), 0o644))
	replica.requireSameJSON(redis, cases)
}

// With ORACLE_MODULES, the test first records Redis again.
func TestJSONMatchesRedis(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	cases := jsoncases.First(2000)
	if modules := os.Getenv("ORACLE_MODULES"); modules != "" {
		recordJSON(t, modules, cases)
	}
	file, err := os.ReadFile(jsonRecording)
	require.NoError(t, err)
	in, err := gzip.NewReader(bytes.NewReader(file))
	require.NoError(t, err)
	text, err := io.ReadAll(in)
	require.NoError(t, err)
	want := strings.Split(string(text), "\n")
	require.Len(t, want, len(cases))

	n := start(t)
	replica := start(t).replicate(n)
	for i, got := range n.jsonOutcomes(cases) {
		if got != want[i] {
			t.Errorf("%v\n got %s\nwant %s", cases[i], got, want[i])
		}
	}
	replica.requireSameJSON(n, cases)
	require.Equal(t, "0", replica.info("unexpected_error_replies"))
}
