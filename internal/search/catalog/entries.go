package catalog

import (
	"encoding/binary"
	"strconv"
	"strings"

	"clusternode/internal/search/schema"
	"clusternode/internal/sharedstate"
)

// The name and the value of an entry are lists of words. Each word follows its length, a varint.
//
//	name                                value
//	database, "index", index, ""        format, the arguments of FT.CREATE
//	database, "alias", alias, ""        format, index
//	database, "synonyms", index, group  format, terms
//	database, "dictionary", name, chunk format, words
//
// An entry has the lowest format that can express it, so that older releases can use as much as possible.
// An entry of another kind or format is from a newer release. It is kept, and reported in Set.Invalid.

// format is the encoded first word of a value.
type format string

const (
	baseFormat format = "\x011"
	// A cluster refuses extendedFormat until all members support it.
	extendedFormat format = sharedstate.ExtendedSearchFormat
)

type kind string

const (
	indexEntry      kind = "index"
	aliasEntry      kind = "alias"
	synonymsEntry   kind = "synonyms"
	dictionaryEntry kind = "dictionary"
)

// ref names an index, an alias or a dictionary.
type ref struct {
	db   int
	name string
}

// key is the decoded name of an entry.
type key struct {
	ref
	kind  kind
	group string
}

func (k key) encode() string { return joinWords(strconv.Itoa(k.db), string(k.kind), k.name, k.group) }

func decodeKey(name string) (key, bool) {
	words, ok := splitWords(name)
	if !ok || len(words) != 4 {
		return key{}, false
	}
	db, err := strconv.Atoi(words[0])
	k := key{ref{db, words[2]}, kind(words[1]), words[3]}
	return k, err == nil && db >= 0 && k.encode() == name && (k.group == "" || k.kind == synonymsEntry || k.kind == dictionaryEntry)
}

func (k key) set(words ...string) sharedstate.Change { return k.setAs(baseFormat, words...) }

func (k key) setAs(f format, words ...string) sharedstate.Change {
	return sharedstate.Change{Kind: sharedstate.Search, Name: k.encode(), Value: string(f) + joinWords(words...)}
}

func (k key) delete() sharedstate.Change {
	return sharedstate.Change{Kind: sharedstate.Search, Name: k.encode(), Delete: true}
}

// decodeValue returns the words after the format, or nil.
func decodeValue(value string) []string {
	known := strings.HasPrefix(value, string(baseFormat)) || strings.HasPrefix(value, string(extendedFormat))
	if words, ok := splitWords(value); ok && known && len(words) > 1 {
		return words[1:]
	}
	return nil
}

func indexKey(db int, name string) key { return key{ref: ref{db, name}, kind: indexEntry} }
func aliasKey(db int, name string) key { return key{ref: ref{db, name}, kind: aliasEntry} }

func define(db int, d *schema.Definition) sharedstate.Change {
	if d.IsExtended() {
		return indexKey(db, d.Name).setAs(extendedFormat, d.Arguments()...)
	}
	return indexKey(db, d.Name).set(d.Arguments()...)
}

func joinWords(words ...string) string {
	b := make([]byte, 0, 128) // on the stack; an edit encodes the name of every entry
	for _, word := range words {
		b = append(binary.AppendUvarint(b, uint64(len(word))), word...)
	}
	return string(b)
}

// maxWords exceeds the words of any entry, and of any list of changes.
const maxWords = 1 << 20

func splitWords(text string) (words []string, ok bool) {
	if text != "" {
		words = make([]string, 0, 4) // enough for the name of an entry
	}
	for text != "" {
		length, n := binary.Uvarint([]byte(text[:min(len(text), binary.MaxVarintLen32)]))
		if n <= 0 || length > uint64(len(text)-n) || len(words) == maxWords {
			return nil, false
		}
		end := n + int(length)
		words = append(words, text[n:end])
		text = text[end:]
	}
	return words, true
}
