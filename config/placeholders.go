package config

import (
	"os"
	"slices"
	"strings"
)

// placeholders are the words that stand for secrets in the manual and in the packaged files.
var placeholders = []string{"...", "PASSWORD", "SECRET", "OLD", "NEW", "OLD_PASSWORD", "NEW_PASSWORD", "OLD_SECRET", "NEW_SECRET", "NODE_PASSWORD", "SENTINEL_PASSWORD"}

// guardingSecrets admit others to this node. masterauth is not one of them: it must match whatever the primary has.
var guardingSecrets = []string{"requirepass", "cluster-secret", "cluster-secret-alternate"}

// CheckSecret returns an error if a password or a cluster secret is a placeholder from the manual.
func CheckSecret(secret string) error {
	if slices.Contains(placeholders, secret) {
		return wording("the value is a placeholder from the manual. Generate a secret with 'openssl rand -hex 32'")
	}
	return nil
}

// checkSecrets refuses placeholders on a new node. A node that has run before gets a warning, because earlier releases
// accepted them, and it must start before its secrets can be rotated.
func (l *loader) checkSecrets() error {
	for _, name := range guardingSecrets {
		d := byName[name]
		switch err := CheckSecret(l.c.value(d).str); {
		case err == nil:
		case l.c.hasRun():
			l.warnings = append(l.warnings, "Change "+name+": "+err.Error())
		default:
			return l.fail(l.c.origins[d.index], name, err)
		}
	}
	return nil
}

// hasRun reports whether the node has stored any state.
func (c *Config) hasRun() bool {
	if c.Sentinel() {
		return slices.ContainsFunc(c.sentinel.lines, func(l SentinelLine) bool { return strings.EqualFold(l.Words[0], "myid") })
	}
	return slices.ContainsFunc([]string{"cluster-config-file", "dbfilename", "appenddirname", "appendfilename"}, func(name string) bool {
		_, err := os.Stat(c.Path(name))
		return err == nil
	})
}

// checkNewSecrets refuses placeholders in CONFIG SET. One that is in use may become the alternate secret of a rotation.
func (c *Config) checkNewSecrets(staged map[*Directive]Value) error {
	for _, name := range guardingSecrets {
		d := byName[name]
		secret := staged[d].str
		inUse := secret == c.value(d).str || name == "cluster-secret-alternate" && secret == c.value(byName["cluster-secret"]).str
		if err := CheckSecret(secret); err != nil && !inUse {
			return &SetError{Arg: name, Reason: err.Error()}
		}
	}
	return nil
}
