package rolling

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

var unsafeValues = []string{
	"", "a b", "a;b", "$(b)", "`b`", "$HOME", "a'b", `a"b`, `a\b`, "a\n", "a\nb", "-rf", "--help", "..", ".a", "a/b", "*", "a?", "~", "a|b", "a&b",
	"a>b", "a=b", "#a", "{id}", "a,b", "fe80::1%eth0", "é", "a\x00",
}

func TestUnsafeValuesAreRefused(t *testing.T) {
	for _, value := range unsafeValues {
		for p, n := range map[string]*Node{"{host}": {host: value}, "{port}": {port: value}, "{name}": {Name: value}, "{id}": {ID: value}} {
			template, err := ParseTemplate("echo '" + p + "'")
			require.NoError(t, err)
			command, err := template.expand(n)
			require.ErrorContains(t, err, p, "%q", value)
			require.Empty(t, command)
		}
	}
}

func TestValuesStayTextInAnyQuotes(t *testing.T) {
	template, err := ParseTemplate(`v=x; printf '%s\n' {name} '{name}' "{name}" ${v}; sh -c "printf '%s\n' {name}"`)
	require.NoError(t, err)
	for _, value := range []string{"cache-0", "a.example.com", "10.0.0.1", "::1", "2001:db8::1", "_a", "exit"} {
		command, err := template.expand(&Node{Name: value})
		require.NoError(t, err)
		var out bytes.Buffer
		require.NoError(t, (&Restart{o: Options{Output: &out, Timeout: time.Minute}}).execute(command))
		require.Equal(t, []string{value, value, value, "x", value}, strings.Fields(out.String()))
	}
}

func TestParseTemplate(t *testing.T) {
	for text, want := range map[string]string{"reboot": "must name the node", "echo ${host}": "must name the node", "echo {id} {hostname}": "{hostname} is not one"} {
		_, err := ParseTemplate(text)
		require.ErrorContains(t, err, want, text)
	}
}

// FuzzExpand checks that a value adds no character with a meaning to a command.
func FuzzExpand(f *testing.F) {
	for _, value := range append(unsafeValues, "cache-0") {
		f.Add("echo '{name}' ${name}", value)
	}
	f.Fuzz(func(t *testing.T, text, value string) {
		template, err := ParseTemplate(text)
		if err != nil {
			return
		}
		command, err := template.expand(&Node{Name: value, ID: value, host: value, port: value})
		if err != nil {
			return
		}
		require.NotContains(t, "-.", value[:1])
		for _, special := range " \t\n\x00|&;<>()$`\\\"'*?[]#~=%!/," {
			require.Equal(t, strings.Count(text, string(special)), strings.Count(command, string(special)))
		}
	})
}
