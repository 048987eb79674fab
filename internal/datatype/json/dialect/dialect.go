package dialect

import (
	"bytes"
	"strconv"
	"strings"
)

// Dialect is a set of rules for the JSON commands.
type Dialect uint8

const (
	// Original is the behavior of release 0.3.0. Stored AOF files depend on it, so it must never change.
	Original Dialect = iota
	// Redis is Client, but also follows Redis 8.8 where that loses precision or skips a write.
	Redis
	// Valkey is the behavior of Valkey's module. It refuses commands whose result there is not known.
	Valkey
	// Client is what clients get.
	Client
)

// ErrValkey is the reply to a command that the dialect Valkey refuses.
const ErrValkey = "ERR cannot reproduce Valkey's result of this JSON write; " +
	"only paths of names, indexes and wildcards are supported. Stop such writes, and copy the data again from a snapshot"

// marks are stored in AOF files. They are spellings that no client library uses.
var marks = [...]string{Original: "jsOn.", Redis: "jSoN.", Valkey: "jSOn."}

const prefix = "json."

// LikeRedis reports whether the dialect follows Redis 8.8.
func (d Dialect) LikeRedis() bool { return d == Client || d == Redis }

// Applies reports whether name is that of a JSON command.
func Applies(name []byte) bool {
	return len(name) > len(prefix) && name[len(prefix)-1] == '.' && bytes.EqualFold(name[:len(prefix)], []byte(prefix))
}

// Mark marks the name of a JSON command in place. Client has no mark.
func (d Dialect) Mark(name []byte) { copy(name, marks[d]) }

// Of returns the dialect with which a command's name is marked, or else unmarked.
func Of(name []byte, unmarked Dialect) Dialect {
	for d, mark := range marks {
		if len(name) > len(mark) && string(name[:len(mark)]) == mark {
			return Dialect(d)
		}
	}
	return unmarked
}

// OfRedis returns the dialect of a version of Redis. The modules before Redis 8 are treated as 0.3.0 treated them.
func OfRedis(version string) Dialect {
	major, _, _ := strings.Cut(version, ".")
	if n, _ := strconv.Atoi(major); n >= 8 {
		return Redis
	}
	return Original
}

// NoteAux updates the dialect of an RDB's writer from one of its AUX fields. This server writes redis-ver 7.2.4.
func (d *Dialect) NoteAux(name, value string) {
	switch {
	case name == "valkey-ver":
		*d = Valkey
	case name == "redis-ver" && *d != Valkey:
		*d = OfRedis(value)
	}
}
