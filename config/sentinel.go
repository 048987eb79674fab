package config

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
)

// sentinelConfig is the part of a Config that exists only in sentinel mode.
type sentinelConfig struct {
	// Constant after Load.
	lines    []SentinelLine
	included map[string][]string // the last line of included files for each sentinelKey

	// A deleted file is restored with its last known content and permissions. Config.mu guards them.
	text string
	mode os.FileMode
}

// SentinelLine is one "sentinel" line. The sentinel checks its words.
type SentinelLine struct {
	Words []string // after "sentinel"
	at    origin
}

// Fault returns a *FileError that reports the line.
func (l SentinelLine) Fault(reason string) error {
	return &FileError{Source: l.at.source, Line: l.at.line, Text: l.at.text, Directive: "sentinel", Reason: reason}
}

// NewSentinel returns a Config in sentinel mode, as if Load had seen --sentinel.
func NewSentinel() *Config {
	c := New()
	c.enterSentinelMode()
	return c
}

// Sentinel reports whether the configuration is that of a sentinel.
func (c *Config) Sentinel() bool { return c.sentinel != nil }

// SentinelLines returns the "sentinel" lines that Load found, in order.
func (c *Config) SentinelLines() []SentinelLine {
	if c.sentinel == nil {
		return nil
	}
	return c.sentinel.lines
}

// sentinelDefaults are the defaults that differ in sentinel mode.
var sentinelDefaults = map[string]Value{
	"port": {num: 26379}, "protected-mode": {num: 0}, "io-threads": {num: 1}, "databases": {num: 1}, "save": {},
}

// notForSentinels are the directives that would make a sentinel keep data or join other nodes,
// with the reason why it ignores them.
var notForSentinels = []struct{ name, reason string }{
	{"appendonly", "a sentinel stores no data"},
	{"save", "a sentinel stores no data"},
	{"replicaof", "a sentinel does not replicate"},
	{"cluster-enabled", "a sentinel is not a cluster node"},
}

func (c *Config) enterSentinelMode() {
	if c.sentinel != nil {
		return
	}
	c.sentinel = &sentinelConfig{included: map[string][]string{}, mode: 0o600}
	for name, v := range sentinelDefaults {
		c.put(byName[name], v)
	}
}

func sentinelDefault(d *Directive) Value {
	if v, ok := sentinelDefaults[d.Name]; ok {
		return v
	}
	return d.def
}

// remember notes the content of the file at path.
func (s *sentinelConfig) remember(path, text string) {
	if info, err := os.Stat(path); err == nil && text != "" {
		s.text, s.mode = text, info.Mode().Perm()
	}
}

// ignoreDataDirectives resets the directives of notForSentinels, with a warning for each.
func (l *loader) ignoreDataDirectives() {
	for _, n := range notForSentinels {
		d := byName[n.name]
		if def := sentinelDefault(d); !l.c.value(d).equal(def) {
			l.warnings = append(l.warnings, fmt.Sprintf("The directive '%s' has no effect: %s", d.Name, n.reason))
			l.c.put(d, def)
		}
		l.c.origins[d.index] = origin{}
	}
}

// addSentinelLine adds a line. A line of the main file replaces the line of an included file
// that sets the same thing, because RewriteSentinel cannot change included files.
func (l *loader) addSentinelLine(line SentinelLine) {
	s, key := l.c.sentinel, sentinelKey(line.Words)
	if l.c.isIncluded(line.at) {
		s.included[key] = line.Words
	} else if s.included[key] != nil && !line.at.transient() {
		for i, old := range slices.Backward(s.lines) {
			if l.c.isIncluded(old.at) && sentinelKey(old.Words) == key {
				l.warnings = append(l.warnings, fmt.Sprintf("Line %d of %s has no effect: line %d of %s replaces it",
					old.at.line, old.at.source, line.at.line, line.at.source))
				s.lines[i] = line
				return
			}
		}
	}
	s.lines = append(s.lines, line)
}

// setAtRunTime is the source of a value that Set changed.
const setAtRunTime = "SENTINEL CONFIG SET"

// transient reports whether the line is not in any file.
func (o origin) transient() bool {
	return o.source == "command line" || o.source == "stdin" || o.source == setAtRunTime
}

func (c *Config) isIncluded(o origin) bool { return o.source != c.file && !o.transient() }

var sentinelSpellings = strings.NewReplacer("known-slave", "known-replica", "primary-reboot", "master-reboot")

// sentinelKey identifies what a line sets: its words without the value.
func sentinelKey(words []string) string {
	key := slices.Clone(words)
	key[0] = sentinelSpellings.Replace(strings.ToLower(key[0]))
	switch {
	case len(key) == 1 || key[0] == "known-replica":
	case key[0] == "monitor":
		key = key[:2]
	case key[0] == "known-sentinel" && len(key) == 5:
		key = slices.Delete(key, 2, 4) // the ID stays when the address changes
	default:
		key = key[:len(key)-1]
	}
	return fmt.Sprintf("%q", key)
}

// CheckSentinelFile returns an error unless there is a writable configuration file, in which a
// sentinel can save its state, and the state in it is not damaged.
func (c *Config) CheckSentinelFile() error {
	if c.file == "" {
		return wording("Sentinel needs config file on disk to save state. Exiting...")
	}
	f, err := os.OpenFile(c.file, os.O_WRONLY, 0)
	if err != nil {
		return wordingf("Sentinel config file %s is not writable: %v. Exiting...", c.file, Reason(err))
	}
	return errors.Join(f.Close(), verifySentinelState(c.file))
}
