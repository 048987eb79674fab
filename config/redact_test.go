package config

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestErrorsHidePasswords(t *testing.T) {
	for line, want := range map[string]string{
		`requirepass "hunter2`:               "requirepass (redacted)",
		"MASTERAUTH my hunter2":              "MASTERAUTH (redacted)",
		"\u200brequirepass hunter2":          "\u200brequirepass (redacted)",
		"requirpass hunter2":                 "requirpass (redacted)",
		"cluster-secret=hunter2":             "cluster-secret=(redacted)",
		`user alice on >hunter2 "~*`:         "user alice on >(redacted)",
		"sentinel auth-pass primary hunter2": "sentinel auth-pass (redacted)",
		"--port --requirepass hunter2":       `port "--requirepass" (redacted)`,
		"--requirepass=hunter2":              "requirepass=(redacted)",
		"tls-auth-clients maybe":             "tls-auth-clients maybe",
		"port \x1b[2J":                       `port \x1b[2J`,
	} {
		args := []string{"-"}
		if strings.HasPrefix(line, "--") {
			args = strings.Fields(line)
		}
		_, err := New().Load(args, strings.NewReader(line))
		require.ErrorContains(t, err, ">>> '"+want+"'\n")
		require.NotContains(t, err.Error(), "hunter2")
	}
}
