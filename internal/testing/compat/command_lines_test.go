//go:build oracle

package compat

import (
	"bufio"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/config"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
	"clusternode/resp"
)

// optionValues has the words of valid values. The addresses are loopback addresses, and nothing listens on port 1.
var optionValues = map[string][][]string{
	"save":                              {{}, {""}, {"60", "1"}, {"900", "1", "300", "10"}, {"60", ""}},
	"bind":                              {{""}, {"127.0.0.1"}, {"127.0.0.1", "-::1"}},
	"replicaof":                         {{"127.0.0.1", "1"}, {"no", "one"}},
	"client-output-buffer-limit":        {{"pubsub", "1mb", "2", "3"}, strings.Fields("normal 0 0 0 replica 1 2 3")},
	"latency-tracking-info-percentiles": {{""}, {"50", "99.9"}},
	"shutdown-on-sigint":                {{"nosave"}, {"save", "now"}},
	"oom-score-adj-values":              {{"1", "2", "3"}},
	"masterauth":                        {{""}, {"a b"}, {`a"b`}, {"it's"}, {`a\nb`}, {"--a"}, {"-"}, {"#a"}, {"$a%é"}},
	"masteruser":                        {{""}, {"app"}},
	"notify-keyspace-events":            {{""}, {"Ex"}},
	"maxmemory":                         {{"64mb"}, {"0"}},
	"maxmemory-policy":                  {{"allkeys-lru"}},
	"rdbcompression":                    {{"no"}, {"NO"}},
}

// commandLine returns options as shells, Compose files and templates pass them, and the directives that they set.
func commandLine(seed uint64) (args, names []string) {
	r := rand.New(rand.NewPCG(seed, 0))
	pick := func(from ...string) string { return from[r.IntN(len(from))] }
	quote := func(word string) string { return pick(word, word, word, `"`+word+`"`, "'"+word+"'") }
	var all []string
	for name, values := range optionValues {
		all = append(all, slices.Repeat([]string{name}, len(values))...)
	}
	slices.Sort(all)
	name := pick(all...)
	for range 1 + r.IntN(2) {
		name = pick(name, pick(all...))
		var words []string
		for _, word := range optionValues[name][r.IntN(len(optionValues[name]))] {
			words = append(words, quote(word))
		}
		option := "--" + pick(name, name, name, strings.ToUpper(name))
		joined := strings.Join(words, pick(" ", " ", " ", "  ", "\t")) + pick("", "", "", "", " ")
		forms := [][]string{
			append([]string{option}, words...), append([]string{option}, words...),
			{option, joined}, {option, joined}, {option, quote(joined)}, {option + " " + joined},
		}
		args = append(args, forms[r.IntN(len(forms))]...)
		names = append(names, name)
	}
	return args, names
}

// The options come first, so that each is followed by another one. No TCP port is opened.
func withSocket(args []string, socket string) []string {
	return append(slices.Clone(args), "--port", "0", "--unixsocket", socket)
}

// ourValues returns the values that a command line gives to directives.
func ourValues(args, names []string) (values []string, err error) {
	c := config.New()
	if _, err := c.Load(withSocket(args, "socket"), strings.NewReader("")); err != nil {
		return nil, err
	}
	for _, name := range names {
		values = append(values, c.Get(name)[0].Value)
	}
	return values, nil
}

// theirValues is ourValues for another server. It returns nil if that does not start.
func theirValues(t *testing.T, bin testserver.Binary, args, names []string) (values []string) {
	dir, err := os.MkdirTemp("", "args") // The path of t.TempDir is too long for a socket.
	require.NoError(t, err)
	defer os.RemoveAll(dir)
	socket := filepath.Join(dir, "socket")
	cmd := exec.Command(bin.Path, withSocket(args, socket)...)
	cmd.Dir = dir
	require.NoError(t, cmd.Start())
	exited := make(chan struct{})
	go func() {
		_ = cmd.Wait() // A refusal is a result.
		close(exited)
	}()
	defer func() {
		_ = cmd.Process.Kill() // It may have exited.
		<-exited
	}()
	var conn net.Conn
	poll.Until(t, func() bool {
		select {
		case <-exited:
			return true
		default:
			conn, err = net.Dial("unix", socket)
			return err == nil
		}
	})
	if conn == nil {
		return nil
	}
	defer conn.Close()
	patient := &testserver.Patient{Conn: conn, Wait: testserver.DefaultTimeout}
	for _, name := range names {
		_, err := patient.Write(testserver.AppendCommand(nil, "CONFIG", "GET", name))
		require.NoError(t, err)
		v, err := resp.ReadValue(bufio.NewReader(patient), resp.DefaultReplyLimits)
		require.NoError(t, err)
		require.Len(t, v.Elems, 2, "%q: %s", args, v.Str)
		values = append(values, v.Elems[1].Str)
	}
	return values
}
