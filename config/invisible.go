package config

import (
	"fmt"
	"strings"

	"clusternode/internal/encoding/safetext"
	"clusternode/internal/encoding/textfile"
)

// warnInvisible warns about invisible characters around the secrets of a line. They remain a part of the secret, as in Redis.
func (l *loader) warnInvisible(words []string, o origin) {
	warn := func(subject, secret string) {
		if found := textfile.InvisibleEdges(secret); found != "" {
			l.warnings = append(l.warnings, safetext.Line(fmt.Sprintf("%s (%s, line %d) %s", subject, o.source, o.line, found)))
		}
	}
	name, last := strings.ToLower(words[0]), words[len(words)-1]
	switch d := byName[name]; {
	case len(words) < 2:
	case d != nil && d.Sensitive():
		warn("The value of "+name, last)
	case name == "sentinel" && len(words) > 2 && strings.HasSuffix(strings.ToLower(words[1]), "-pass"):
		warn("The password of a sentinel directive", last)
	case name == "user":
		for _, rule := range words[2:] {
			if password, ok := strings.CutPrefix(rule, ">"); ok {
				warn("A password of user "+Quote(words[1]), password)
			}
		}
	}
}
