package catalog

import (
	"encoding/binary"
	"iter"
	"maps"
	"slices"
	"strconv"
	"strings"

	"clusternode/internal/command/errtext"
	"clusternode/internal/search/schema"
	"clusternode/internal/sharedstate"
)

const (
	// MaxWord is the most bytes in a word of a dictionary.
	MaxWord = 1024
	// A chunk takes no more words once it has chunkSize bytes, so that a small change has a small record in the AOF.
	chunkSize = 4 << 10
	// For up to fewWords words, a search for substrings excludes a chunk faster than decoding it.
	fewWords = 8
)

// Dictionary is a set of words for FT.SPELLCHECK. It is immutable and never empty. Its words are stored
// in chunks, in no particular order.
type Dictionary struct {
	DB     int
	Name   string
	chunks []group
}

// Dictionary returns the dictionary with a name, or nil.
func (s *Set) Dictionary(db int, name string) *Dictionary {
	return s.content().dictionaries[ref{db, name}]
}

// Dictionaries returns all dictionaries, sorted by database and name.
func (s *Set) Dictionaries() (all []*Dictionary) {
	for _, r := range slices.SortedFunc(maps.Keys(s.content().dictionaries), compareRefs) {
		all = append(all, s.dictionaries[r])
	}
	return all
}

// CountDictionaries returns the number of dictionaries in all databases.
func (s *Set) CountDictionaries() int { return len(s.content().dictionaries) }

func (s *Set) addChunk(k key, value string) {
	d := s.dictionaries[k.ref]
	if d == nil {
		d = &Dictionary{DB: k.db, Name: k.name}
		s.dictionaries[k.ref] = d
	}
	d.chunks = append(d.chunks, group{k.group, value})
}

// words is decodeValue for a chunk, without an allocation.
func (g group) words(yield func(string) bool) {
	for rest := g.stored[len(extendedFormat):]; rest != ""; {
		length, n := binary.Uvarint([]byte(rest[:min(len(rest), binary.MaxVarintLen32)]))
		if n <= 0 || length > uint64(len(rest)-n) || !yield(rest[n:n+int(length)]) {
			return
		}
		rest = rest[n+int(length):]
	}
}

// Words yields the words in any order. After files were merged, it may repeat some.
func (d *Dictionary) Words() iter.Seq[string] {
	return func(yield func(string) bool) {
		for _, chunk := range d.chunkList() {
			for word := range chunk.words {
				if !yield(word) {
					return
				}
			}
		}
	}
}

// Sorted returns the distinct words in order. The nil Dictionary has none.
func (d *Dictionary) Sorted() []string { return slices.Compact(slices.Sorted(d.Words())) }

// Equal reports whether two dictionaries have the same words.
func (d *Dictionary) Equal(other *Dictionary) bool {
	return slices.Equal(d.chunkList(), other.chunkList()) || slices.Equal(d.Sorted(), other.Sorted())
}

func (d *Dictionary) chunkList() []group {
	if d == nil {
		return nil
	}
	return d.chunks
}

// find returns which of some words the dictionary has, and the chunks with them.
func (d *Dictionary) find(words []string) (found map[string]bool, chunks []group) {
	wanted := make(map[string]bool, len(words))
	for _, word := range words {
		wanted[word] = true
	}
	found = map[string]bool{}
	for _, chunk := range d.chunkList() {
		mayHave := func(word string) bool { return strings.Contains(chunk.stored, word) }
		if len(words) <= fewWords && !slices.ContainsFunc(words, mayHave) {
			continue
		}
		hasAny := false
		for word := range chunk.words {
			if wanted[word] {
				found[word] = true
				hasAny = true
			}
		}
		if hasAny {
			chunks = append(chunks, chunk)
		}
	}
	return found, chunks
}

// IsDictionaryEdit reports whether a command, in lower case, changes a dictionary.
func IsDictionaryEdit(name string) bool { return name == "ft.dictadd" || name == "ft.dictdel" }

func (e Edit) chunkKey(id string) key { return key{ref{e.DB, e.Args[0]}, dictionaryEntry, id} }

// addWords fills the chunks that have room, and then makes new ones.
func (e Edit) addWords(s *Set) (Plan, error) {
	if err := schema.CheckName("a dictionary", e.Args[0]); err != nil {
		return Plan{}, err
	}
	if slices.ContainsFunc(e.Args[1:], func(word string) bool { return len(word) > MaxWord }) {
		return Plan{}, errtext.Phrase("ERR A word of a dictionary can have at most %d bytes", MaxWord)
	}
	found, _ := s.Dictionary(e.DB, e.Args[0]).find(e.Args[1:])
	added := slices.Compact(slices.Sorted(slices.Values(e.Args[1:])))
	added = slices.DeleteFunc(added, func(word string) bool { return word == "" || found[word] })
	p := Plan{Words: len(added)}
	for id := 0; len(added) > 0; id++ {
		k := e.chunkKey(strconv.Itoa(id))
		stored, exists := s.content().state.Get(sharedstate.Search, k.encode())
		if exists && !strings.HasPrefix(stored, string(extendedFormat)) { // it is from a newer release
			return Plan{}, errtext.Phrase("ERR The dictionary cannot be changed: %v", errFormat)
		}
		n := 0
		for size := len(stored); n < len(added) && size < chunkSize; n++ {
			size += len(added[n]) + 1
		}
		if n > 0 {
			p.Changes = append(p.Changes, k.setAs(extendedFormat, append(decodeValue(stored), added[:n]...)...))
			added = added[n:]
		}
	}
	return p, nil
}

func (e Edit) deleteWords(s *Set) (Plan, error) {
	found, chunks := s.Dictionary(e.DB, e.Args[0]).find(e.Args[1:])
	p := Plan{Words: len(found)}
	for _, chunk := range chunks {
		change := e.chunkKey(chunk.id).delete()
		if rest := slices.DeleteFunc(slices.Collect(chunk.words), func(word string) bool { return found[word] }); len(rest) > 0 {
			change = e.chunkKey(chunk.id).setAs(extendedFormat, rest...)
		}
		p.Changes = append(p.Changes, change)
	}
	return p, nil
}
