package safetext

import (
	"regexp"
	"strings"
	"sync"
)

// Redacted replaces a secret, as in Redis' SLOWLOG and MONITOR.
const Redacted = "(redacted)"

var (
	// Redis before 7.0 quotes with backticks.
	echoedArguments = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile("(unknown command ['`](?i:auth|hello|migrate|config|acl|sentinel)['`], with args beginning with: ).+")
	})
	urlUserinfo = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`://\S*@`) })
	secretName  = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(?i)pass|auth|secret`) })
)

// HideCredentials removes passwords from an error message. They appear in URLs, and in the reply of a server on which
// a command that takes a password is renamed or missing: "unknown command" repeats the arguments.
func HideCredentials(message string) string {
	message = HideArguments(message)
	if !strings.Contains(message, "://") { // a match allocates 37 KB, and every log line comes here
		return message
	}
	return urlUserinfo().ReplaceAllString(message, "://"+Redacted+"@")
}

// HideArguments is the part of HideCredentials that concerns the "unknown command" reply.
func HideArguments(reply string) string {
	if !strings.Contains(reply, "unknown command ") {
		return reply
	}
	// Other calls, such as CONFIG GET port, keep the reply that Redis gives.
	if call := echoedArguments().FindString(reply); !SuggestsSecret(call) && !strings.Contains(strings.ToLower(call), "setuser") {
		return reply
	}
	return echoedArguments().ReplaceAllString(reply, "${1}"+Redacted)
}

// SuggestsSecret reports whether an unknown setting probably holds a password, because it is a misspelled requirepass,
// for example.
func SuggestsSecret(name string) bool { return secretName().MatchString(name) }
