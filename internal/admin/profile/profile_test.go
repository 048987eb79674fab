package profile

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func write(t *testing.T, text string) string {
	path := filepath.Join(t.TempDir(), "profile")
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

func TestRead(t *testing.T) {
	path := write(t, "\ufeff# it's production\r\nnodes a:1 b:2\r\n\r\n  NODES [::1]:3\r\nuser ops\r\npassword \"a #b\"\r\ntls yes\r\ncacert ca.crt\r\ncert /c.crt\r\nsni n")
	p, err := Read(path)
	require.NoError(t, err)
	want := Profile{Nodes: []string{"a:1", "b:2", "[::1]:3"}, User: "ops", Password: "a #b", TLS: true, CACert: filepath.Join(filepath.Dir(path), "ca.crt"), Cert: "/c.crt", SNI: "n"}
	require.Equal(t, want, p)

	link := filepath.Join(t.TempDir(), "link")
	require.NoError(t, os.Symlink(path, link))
	require.NoError(t, os.WriteFile(want.CACert, nil, 0o600))
	p, err = Read(link)
	require.NoError(t, err)
	require.FileExists(t, p.CACert)
}

func TestReadRefuses(t *testing.T) {
	for text, want := range map[string]string{
		"tls yes\nhunter2\n":           "line 2: unknown key",
		"password hunter2 # comment":   "line 1: password takes one value",
		"password":                     "line 1: password takes one value",
		"password \"hunter2":           "line 1: unbalanced quotes",
		"password hunter2\x00x":        "line 1: the line contains a NUL byte",
		"tls hunter2":                  "line 1: tls must be yes or no",
		"nodes":                        "line 1: nodes takes at least one",
		"nodes a:1,b:2":                "line 1: nodes takes HOST:PORT",
		"nodes redis://:hunter2@a":     "line 1: nodes takes HOST:PORT",
		strings.Repeat("#", maxSize+1): "is larger than",
	} {
		_, err := Read(write(t, text))
		require.ErrorContains(t, err, want)
		require.NotContains(t, err.Error(), "hunter2")
	}
}

func TestText(t *testing.T) {
	p := Profile{Nodes: []string{"a:1", "b:2"}, Password: "it's", TLS: true, CACert: "ca.crt"}
	require.Equal(t, "nodes a:1 b:2\npassword \"it's\"\ntls yes\ncacert ca.crt\n", p.Text())
}

func FuzzParse(f *testing.F) {
	f.Add("nodes a:1 b\npassword \"\\x00\\n\"\ntls yes\n# c\nkey 'a b'")
	f.Fuzz(func(t *testing.T, text string) {
		p, err := parse([]byte(text))
		if err != nil {
			p = Profile{Password: text}
		}
		again, err := parse([]byte(p.Text()))
		require.NoError(t, err)
		require.Equal(t, p, again)
	})
}

func TestSetPasswordKeepsTheRest(t *testing.T) {
	for old, want := range map[string]string{
		"# prod\npassword a\ncacert ca.crt\nPassword b": "# prod\npassword \"new one\"\ncacert ca.crt\n",
		"tls yes": "tls yes\npassword \"new one\"\n",
	} {
		path := write(t, old)
		require.NoError(t, SetPassword(path, "new one"))
		got, err := os.ReadFile(path)
		require.NoError(t, err)
		require.Equal(t, want, string(got))
		require.Empty(t, Warnings(path, Profile{Password: "new one"}))
	}
}

func TestWarnings(t *testing.T) {
	path := write(t, "")
	require.NoError(t, os.Chmod(path, 0o640))
	require.Empty(t, Warnings(path, Profile{}))
	text := strings.Join(Warnings(path, Profile{Password: "hunter2\u200b"}), "\n")
	require.Regexp(t, `(?s)chmod 600.*ends with a zero-width space`, text)
	require.NotContains(t, text, "hunter2")
}
