package acl

import (
	"strings"

	"clusternode/internal/command/core"
	"clusternode/internal/encoding/glob"
)

// access is a set of permissions on a key.
type access uint8

const (
	read access = 1 << iota
	write
)

// accessFor returns the permissions that a key specification needs. A command that reads
// only metadata, such as STRLEN, needs a matching pattern of any kind.
func accessFor(f core.KeyFlags) (need access) {
	if f&core.KeyAccess != 0 {
		need |= read
	}
	if f&(core.KeyInsert|core.KeyUpdate|core.KeyDelete) != 0 {
		need |= write
	}
	return need
}

// pattern is a glob-style pattern for keys or channels.
type pattern struct {
	text   string
	glob   []byte
	prefix string // if not empty, the pattern is this literal text and a '*'
	access access // keys only
}

func newPattern(text string, a access) pattern {
	p := pattern{text: text, glob: []byte(text), access: a}
	if prefix, ok := strings.CutSuffix(text, "*"); ok && glob.Literal([]byte(prefix)) {
		p.prefix = prefix
	}
	return p
}

func (p *pattern) matches(name []byte) bool {
	if n := len(p.prefix); n > 0 {
		return len(name) >= n && string(name[:n]) == p.prefix
	}
	return glob.Match(p.glob, name)
}

// hasSpace reports whether a word could not be read back from the ACL file.
func hasSpace(word string) bool { return strings.ContainsAny(word, " \t\n\v\f\r\x00") }
