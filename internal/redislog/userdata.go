package redislog

import (
	"fmt"
	"regexp"
	"slices"

	"clusternode/internal/encoding/safetext"
)

// UserData marks an argument of a log line that hide-user-data-from-log removes.
type UserData string

// Errors reach the log as text, so user data in them is found by its form: they quote keys, fields
// and members with %q. The second pattern finds names in a line of CLIENT LIST.
var (
	quotedText  = regexp.MustCompile(`"(?:\\.|[^"\\])*"?`)
	clientNames = regexp.MustCompile(`( name=| user=)\S*`)
)

// HideUserData switches hide-user-data-from-log on or off.
func (l *Logger) HideUserData(on bool) { l.hides.Store(on) }

// formatWithoutUserData is fmt.Sprintf for a logger that hides user data.
func formatWithoutUserData(format string, args []any) string {
	args = slices.Clone(args)
	for i, arg := range args {
		if _, ok := arg.(UserData); ok {
			args[i] = safetext.Redacted
		}
	}
	text := quotedText.ReplaceAllString(fmt.Sprintf(format, args...), safetext.Redacted)
	return clientNames.ReplaceAllString(text, "${1}"+safetext.Redacted)
}
