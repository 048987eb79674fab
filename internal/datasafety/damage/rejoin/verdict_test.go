package rejoin

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/topology"
)

func id(name rune) string { return strings.Repeat(string(name), 40) }

func ids(names string) (all []string) {
	for _, name := range names {
		all = append(all, id(name))
	}
	return all
}

// world has the shards "a b" and "c d", and the spare e. The voters are a, c and d. A row is "NAME FLAGS PRIMARY
// SLOTS".
func world(t *testing.T, answering string, changes ...string) (answers []answer) {
	rows := map[byte]string{}
	for _, row := range append([]string{"a master - 0-99", "b slave a", "c master - 100-16383", "d slave c",
		"e master -"}, changes...) {
		rows[row[0]] = row
	}
	var text string
	for name, row := range rows {
		words := strings.Fields(row)
		if words[2] != "-" {
			words[2] = id(rune(words[2][0]))
		}
		text += fmt.Sprintf("%s 10.0.0.%d:1@2 %s %s 0 0 1 connected %s\n", id(rune(name)), name, words[1],
			words[2], strings.Join(words[3:], " "))
	}
	nodes, err := topology.ParseNodes(text)
	require.NoError(t, err)
	for _, name := range answering {
		shards := [][]string{ids("abf"), ids("cd"), ids("e")}
		answers = append(answers, answer{id: id(name), nodes: nodes, shards: shards, voters: ids("acd"), serving: true})
	}
	return answers
}

func TestVerdict(t *testing.T) {
	member := func(name rune) self {
		return self{id: id(name),
			known: slices.DeleteFunc(ids("abcde"), func(other string) bool { return other == id(name) })}
	}
	recovering, split := world(t, "acd"), world(t, "bcd", "a master,fail -", "b master - 0-99")
	recovering[0].serving = false
	split[2].nodes = world(t, "d", "a master,fail - 0-99")[0].nodes
	const ownShard, anyShard = "another node to serve the slots 0-99", "a node to serve the slots 100-16383, which"
	for name, c := range map[string]struct {
		self     self
		answers  []answer
		waitsFor string
	}{
		"replica":                     {member('b'), world(t, "acd"), ""},
		"another shard is lost":       {member('b'), world(t, "ad", "c master,fail - 100-16383"), ""},
		"primary after its failover":  {member('a'), world(t, "bcd", "a master,fail -", "b master - 0-99"), ""},
		"known only by its address":   {self{addresses: []string{"10.0.0.98:1"}}, world(t, "acd"), ""},
		"successor that it never saw": {member('a'), world(t, "cdf", "a master,fail -", "f master - 0-99"), ""},
		"spare":                       {member('e'), world(t, "acd"), ""},
		"unknown":                     {self{}, world(t, "acd"), ""},

		"primary before its failover": {member('a'), world(t, "bcd"), ownShard},
		"only copy":                   {member('b'), world(t, "cd", "a master,fail - 0-99"), ownShard},
		"silent primary":              {member('b'), world(t, "cd"), ownShard},
		"primary that waits for it":   {member('b'), recovering, ownShard},
		"one voter knows the result":  {member('a'), split, ownShard},
		"unknown, and a shard lost":   {self{}, world(t, "ad", "c master,fail - 100-16383"), anyShard},
		"minority":                    {member('b'), world(t, "ae"), "a majority of the voters"},
		"nobody":                      {member('b'), nil, "a majority of the voters"},
		"another cluster":             {self{id: id('1'), known: ids("2")}, world(t, "acd"), "its cluster"},
	} {
		v := c.self.judge(c.answers, "")
		if c.waitsFor == "" {
			require.Zero(t, v, name)
		} else {
			require.True(t, strings.HasPrefix(v.waitsFor, c.waitsFor), "%s: %s", name, v.waitsFor)
		}
	}
	require.Contains(t, member('b').judge(nil, "WRONGPASS").advice, "masterauth")
}

func TestParseSelf(t *testing.T) {
	conf := id('a') + " 10.0.0.1:1@2 master - 0\n" + id('b') + " 10.0.0.2:1@2 myself,slave " + id('a') +
		"\nvars currentEpoch 1\n"
	require.Equal(t, self{id: id('b'), known: ids("a")}, parseSelf([]byte(conf)))
	require.Zero(t, parseSelf(make([]byte, 100)))
}
