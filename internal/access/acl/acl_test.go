package acl

import (
	"bytes"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"clusternode/internal/command/core"
	"clusternode/internal/command/families"
)

var (
	table   = core.NewTable(nil, families.All()...)
	options = Options{Catalog: NewCatalog(table)}
)

func userWith(t testing.TB, rules string) *User {
	u, err := define(options, "u", strings.Split(rules, " "))
	require.NoError(t, err, rules)
	return u
}

func parse(line string) (*core.Spec, [][]byte) {
	args := bytes.Split([]byte(line), []byte(" "))
	spec, _ := table.Resolve(args)
	return spec, args
}

func TestDescription(t *testing.T) {
	const hashOfX = "2d711642b726b04401627ca9fbac32f5c8530fb1903cc4db02258717921a4881"
	for rules, want := range map[string]string{
		"":                             "off sanitize-payload resetchannels -@all",
		"ON nopass >x >x":              "on sanitize-payload #" + hashOfX + " resetchannels -@all",
		"#" + hashOfX + " <x":          "off sanitize-payload resetchannels -@all",
		"%R~a %W~a %W~c &x &x":         "off sanitize-payload ~a %W~c resetchannels &x -@all",
		"%RW~* ~a":                     "off sanitize-payload %RW~* ~a resetchannels -@all",
		"+@all +config|get -CONFIG":    "off sanitize-payload resetchannels +@all -config",
		"+get +@read -get +select|0":   "off sanitize-payload resetchannels -@all +@read -get +select|0",
		"( +get ~k ) (&*)":             "off sanitize-payload resetchannels -@all (~k resetchannels -@all +get) (&* -@all)",
		"on >x ~* (+get) reset":        "off sanitize-payload resetchannels -@all",
		"on nopass ~* &* alldbs +@all": "on nopass sanitize-payload ~* &* +@all",
	} {
		assert.Equal(t, "user u "+want, userWith(t, rules).String(), rules)
	}
}

func TestBadRules(t *testing.T) {
	u := userWith(t, "on >x ~a +get")
	before := u.String()
	for rule, want := range map[string]Error{
		"x": errSyntax, "%": errSyntax, "%R": errSyntax, "%~a": errSyntax, "%RR~a": errSyntax, "~a b": errSyntax, "&a\n": errSyntax,
		"+select|": errSyntax, "+select|a b": errSyntax, "(on)": errSyntax, "(~a))": errSyntax, "db=1,": errSyntax,
		"+": errUnknownName, "+@": errUnknownName, "-select|0": errUnknownName, "+config|x": errUnknownName, "+config|get|x": errNestedArg,
		"(~* ~a)": errAfterAllKeys, "(&* &a)": errAfterAllChannels, "<y": errNoSuchPassword, "#" + strings.Repeat("A", 64): errBadHash,
	} {
		_, err := u.With(options, "<x", "%W~b", "+set", rule)
		assert.Equal(t, &RuleError{rule, want}, err)
	}
	assert.Equal(t, before, u.String())
}

func TestCheck(t *testing.T) {
	for _, c := range []struct {
		rules, line string
		want        Verdict
	}{
		{"", "auth x", Verdict{}},
		{"+@read ~a*", "set a 1", Verdict{DeniedCommand, 0}},
		{"+@read ~a*", "mget a1 b", Verdict{DeniedKey, 2}},
		{"+@all %W~a", "set a 1", Verdict{}},
		{"+@all %W~a", "set a 1 get", Verdict{DeniedKey, 1}},
		{"+@all %W~a", "strlen a", Verdict{}},
		{"+@all %R~a", "bitfield a get u8 0", Verdict{}},
		{"+@all %R~a", "bitfield a set u8 0 1", Verdict{DeniedKey, 1}},
		{"+@all %R~a %W~b", "copy a b", Verdict{}},
		{"+@all %R~a", "sort a store a", Verdict{DeniedKey, 3}},
		{"+@all ~a (+@all ~b)", "mget a b", Verdict{DeniedKey, 2}},
		{"+get ~a (+set ~b)", "set b 1", Verdict{}},
		{"+select|a", "select A", Verdict{}},
		{"+select|0", "select 1", Verdict{DeniedCommand, 0}},
		{"+select|0 -@connection", "select 0", Verdict{DeniedCommand, 0}},
		{"+debug|sleep", "debug sleep 0", Verdict{}},
		{"+debug|sleep", "debug reload", Verdict{DeniedCommand, 0}},
		{"+config -config|set", "config set a b", Verdict{DeniedCommand, 0}},
		{"+@all &a*", "spublish ab b", Verdict{}},
		{"+@all &a*", "subscribe ab b", Verdict{DeniedChannel, 2}},
		{"+@all &a*", "psubscribe a* ab*", Verdict{DeniedChannel, 2}},
		{"+@all", "sunsubscribe a", Verdict{}},
	} {
		spec, args := parse(c.line)
		u, checker := userWith(t, c.rules), new(Checker)
		assert.Equal(t, c.want, checker.Check(u, spec, args, 0), "%s: %s", c.rules, c.line)
		assert.Zero(t, testing.AllocsPerRun(10, func() { checker.Check(u, spec, args, 0) }), c.line)
	}
}

func TestDeletedAccountStaysPowerless(t *testing.T) {
	r := NewRegistry(options.Catalog)
	require.NoError(t, r.SetUser("u", "on", ">p", "+@all", "~*", "&*"))
	assert.Nil(t, r.Authenticate("u", []byte("q")))
	old := r.Authenticate("u", []byte("p"))
	assert.Nil(t, old.Restricted())
	n, err := r.Delete("u", "nobody")
	require.NoError(t, err)
	assert.Equal(t, 1, n)
	require.NoError(t, r.SetUser("u", "on", ">p", "+@all", "~*", "&*"))
	spec, args := parse("ping")
	assert.Equal(t, DeniedCommand, new(Checker).Check(old.Restricted(), spec, args, 0).Reason)
}

func TestFile(t *testing.T) {
	users, err := ParseFile(options, "f", []byte("\xef\xbb\xbf# comment\r\n\r\n user a  on\r\nuser b"))
	require.NoError(t, err)
	assert.Equal(t, "user a on sanitize-payload resetchannels -@all\nuser b off sanitize-payload resetchannels -@all\n", FormatFile(users))

	_, err = ParseFile(options, "f", []byte("user a +foo\n>secret\nuser b (>secret\nuser c\nuser c\nuser d >top secret\nuser e (+x >secret)\nuser f\t>secret"))
	assert.EqualError(t, err, "f:1: Error in applying operation '+foo': Unknown command or category name in ACL. "+
		"f:2 should start with user keyword followed by the username. f:3: Unmatched parenthesis in selector definition."+
		"WARNING: Duplicate user 'c' found on line 5. f:6: Syntax error. f:7: Unknown command or category name in ACL. "+
		"f:8: Usernames can't contain spaces or null characters. "+unchanged)
}

func TestLog(t *testing.T) {
	var l Log
	a, b := Event{Reason: DeniedKey, Object: "a"}, Event{Reason: DeniedKey, Object: "b"}
	l.Add(a, "1", 0, 2)
	l.Add(b, "2", 1, 2)
	l.Add(a, "3", 2, 2)
	grouped := Entry{Event: a, Count: 2, Updated: 2, Client: "3"}
	assert.Equal(t, []Entry{grouped}, l.Newest(1))
	l.Add(a, "4", 70_000, 2)
	assert.Equal(t, []Entry{{Event: a, ID: 2, Count: 1, Created: 70_000, Updated: 70_000, Client: "4"}, grouped}, l.Newest(10))
	l.Add(b, "5", 70_000, 0)
	assert.Empty(t, l.Newest(10))
	assert.EqualValues(t, 5, l.Denied(DeniedKey))
}

// requireRoundTrip checks that saving and loading keeps the users' permissions.
func requireRoundTrip(t *testing.T, users []*User) {
	text := FormatFile(users)
	again, err := ParseFile(Options{Catalog: options.Catalog, AllChannels: true}, "f", []byte(text))
	require.NoError(t, err, text)
	require.Equal(t, text, FormatFile(again))
	for i, u := range users {
		for j, s := range u.selectors {
			require.Equal(t, s.allowed, again[i].selectors[j].allowed, text)
		}
	}
}

// FuzzRules separates rules with commas, so that they may contain spaces.
func FuzzRules(f *testing.F) {
	f.Add("on,>p,%R~a*,&c,+@read,-get,+config|get,+select|0,(+set ~b),(,+get,)")
	f.Add("%RW~*,~a,+@all,-@slow,+acl,reset,alldbs")
	f.Add("db=3,(resetdbs +get),(db=0)")
	f.Fuzz(func(t *testing.T, rules string) {
		if u, err := define(options, "u", strings.Split(rules, ",")); err == nil {
			requireRoundTrip(t, []*User{u})
		}
	})
}

func FuzzFile(f *testing.F) {
	f.Add([]byte("user default on nopass ~* &* +@all\r\n# c\nuser a >p (+get %R~a) -@all\n"))
	f.Add([]byte("\xff\xfeu\x00s\x00e\x00r\x00 \x00a\x00"))
	f.Fuzz(func(t *testing.T, content []byte) {
		if users, err := ParseFile(options, "f", content); err == nil {
			requireRoundTrip(t, users)
		}
	})
}
