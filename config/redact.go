package config

import (
	"regexp"
	"strings"
	"sync"

	"clusternode/internal/encoding/safetext"
)

var (
	// directiveName matches the first word of a line. It also matches a later option, which a command line such as
	// "--port --requirepass x" puts on the same line.
	directiveName = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(?:^\W*|[\s"]--?)([\w.-]+)["']?`) })
	// passwordRule matches a user or sentinel line up to its first password or password hash.
	passwordRule = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?i)^\W*(?:user\b.*?[\s"'][<>#!]|sentinel\W+(?:\S*pass\S*|.*?-pass\W?)\s)`)
	})
	// archiveSecret matches a line up to an age private key, or up to a value that may hold credentials by mistake.
	archiveSecret = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?i)^.*?(?:archive.(?:url|endpoint|region|\S*key)\w*\W|AGE-SECRET-KEY-)`)
	})
)

// redactLine cuts off a configuration line where a password may start. The line may be malformed in any way.
func redactLine(line string) string {
	if head := archiveSecret().FindString(line); head != "" {
		line = head + safetext.Redacted
	}
	if head := passwordRule().FindString(line); head != "" {
		return head + safetext.Redacted
	}
	for _, at := range directiveName().FindAllStringSubmatchIndex(line, -1) {
		name := strings.ToLower(line[at[2]:at[3]])
		d := byName[name]
		if end := at[1]; end < len(line) && (d != nil && d.Sensitive() || d == nil && safetext.SuggestsSecret(name)) {
			return line[:end+1] + safetext.Redacted
		}
	}
	return line
}
