package memusage

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

const (
	separators     = ":/|#{}" // end a segment of a key name
	wordSeparators = "_-."    // end a word within a segment
	wildcard       = "*"

	maxSegments     = 8
	maxSegmentBytes = 40 // a longer segment is an ID
	uuidBytes       = 36
	leastHexDigits  = 8 // so that "feed123" is a word with a number

	// A position with more than maxVariants different segments holds IDs or names. Only those segments stay that have a
	// large share of the keys or of the memory. A cluster can have many applications, so less is enough at the start.
	maxVariants    = 16
	leastShare     = 0.02
	leastRootShare = 0.002

	// maxNumbered is how many segments such as "v1" and "v2" can differ only in a number, and still be kept apart.
	maxNumbered = 4

	// leastWordSamples is how often a segment such as "s3cache" must occur to count as a word, although it looks like an ID.
	leastWordSamples = 10
)

// member is a sampled key whose name is being consumed from the left.
type member struct {
	key   *sample
	rest  string // the part of the name that the prefix does not cover yet
	token token  // the start of rest
	label string // what stands for token in the prefix
}

// token is a segment of a name with the separators after it.
type token struct{ text, end string }

func firstToken(name string) token {
	at := strings.IndexAny(name, separators)
	if at < 0 {
		return token{text: name}
	}
	after := strings.TrimLeft(name[at:], separators)
	return token{name[:at], name[at : len(name)-len(after)]}
}

// groupByPrefix calls assign with the prefix of each key of one database. A prefix is a key name in which wildcards
// replace IDs, such as "user:*:cart".
func groupByPrefix(keys []*sample, assign func(prefix string, key *sample)) {
	members := make([]member, len(keys))
	for i, key := range keys {
		members[i] = member{key: key, rest: key.name}
	}
	extendPrefix("", 0, members, assign)
}

// extendPrefix divides the keys that share a prefix of depth segments by their next segment.
func extendPrefix(prefix string, depth int, members []member, assign func(string, *sample)) {
	labelMembers(prefix, members)
	groups := map[string][]member{}
	for _, m := range members {
		m.rest = m.rest[len(m.token.text)+len(m.token.end):]
		binary := !isText(m.token.text) // Separators in binary data mean nothing.
		switch {
		case binary || depth == maxSegments:
			assign(prefix+wildcard, m.key)
		case m.rest == "":
			assign(prefix+m.label+m.token.end, m.key)
		default:
			groups[m.label+m.token.end] = append(groups[m.label+m.token.end], m)
		}
	}
	for next, group := range groups {
		extendPrefix(prefix+next, depth+1, group, assign)
	}
}

// labelMembers sets the token and the label of each member.
func labelMembers(prefix string, members []member) {
	numbered := map[string]map[string]bool{} // the segments that have each mask
	for i := range members {
		m := &members[i]
		m.token = firstToken(m.rest)
		m.label = mask(m.token.text)
		if numbered[m.label] == nil {
			numbered[m.label] = map[string]bool{}
		}
		if len(numbered[m.label]) <= maxNumbered {
			numbered[m.label][m.token.text] = true
		}
	}
	for i := range members {
		m := &members[i]
		if len(numbered[m.label]) <= maxNumbered && isNumberedWord(m.token.text) {
			m.label = m.token.text
		}
	}
	keepCommonWords(prefix, members)
	// "session_alice" first gets the chance to join "session_*".
	replaceRareLabels(prefix, members, firstWord)
	replaceRareLabels(prefix, members, func(string) string { return wildcard })
}

// tally counts the sampled keys that have something in common, and adds up what they stand for.
type tally struct {
	samples int
	amount
}

func tallyBy(members []member, group func(member) string) (groups map[string]tally, all amount) {
	groups = map[string]tally{}
	for _, m := range members {
		all = all.plus(m.key.standsFor)
		name := group(m)
		groups[name] = tally{groups[name].samples + 1, groups[name].plus(m.key.standsFor)}
	}
	return groups, all
}

// leastShareAfter is the share of the keys or of the memory with which a segment stays in a prefix.
func leastShareAfter(prefix string) float64 {
	if prefix == "" {
		return leastRootShare
	}
	return leastShare
}

// keepCommonWords undoes the mask of segments such as "s3cache" and "2fa" that have a real share of the keys or of the
// memory. A longer series such as "shard0" to "shard15" stays masked.
func keepCommonWords(prefix string, members []member) {
	byText, all := tallyBy(members, func(m member) string { return m.token.text })
	least := leastShareAfter(prefix)
	series := map[string][]string{} // the common segments that differ only in their digits
	for text, t := range byText {
		hasShare := t.keys >= least*all.keys || t.bytes >= least*all.bytes
		if t.samples >= leastWordSamples && hasShare && mayBeWord(text) {
			letters := strings.Join(strings.FieldsFunc(text, unicode.IsDigit), "")
			series[letters] = append(series[letters], text)
		}
	}
	kept := map[string]bool{}
	for _, texts := range series {
		for _, text := range texts {
			kept[text] = len(texts) <= maxNumbered
		}
	}
	for i, m := range members {
		if kept[m.token.text] {
			members[i].label = m.token.text
		}
	}
}

// mayBeWord excludes numbers, hexadecimal IDs, UUIDs, email addresses and binary data.
func mayBeWord(segment string) bool {
	hexadecimal := len(segment) >= leastHexDigits && isHexadecimal(segment)
	readable := len(segment) <= maxSegmentBytes && isText(segment) && !strings.Contains(segment, "@")
	return readable && !hexadecimal && strings.ContainsFunc(segment, unicode.IsLetter)
}

// replaceRareLabels generalizes the labels that name single keys or entities instead of a kind of keys.
func replaceRareLabels(prefix string, members []member, generalize func(label string) string) {
	byLabel, all := tallyBy(members, func(m member) string { return m.label })
	least := leastShareAfter(prefix)
	afterID := strings.Contains(prefix, wildcard)
	for i := range members {
		m := &members[i]
		t := byLabel[m.label]
		last := m.token.end == ""
		wholeName := t.samples == 1 && last && !afterID && !strings.HasSuffix(m.label, wildcard)
		common := t.samples > 1 && t.keys >= least*all.keys
		large := (t.samples > 1 || !last) && t.bytes >= least*all.bytes
		if wholeName || len(byLabel) > maxVariants && !common && !large {
			m.label = generalize(m.label)
		}
	}
}

// firstWord keeps the first word of a label that has several.
func firstWord(label string) string {
	if at := strings.IndexAny(label, wordSeparators); at > 0 {
		return label[:at+1] + wildcard
	}
	return wildcard
}

// mask replaces what looks like an ID in a segment, and all that follows it, with a wildcard.
func mask(segment string) string {
	uuid := len(segment) == uuidBytes && isHexadecimal(segment) // Its first group may have no digit.
	if uuid || !isText(segment) || strings.Contains(segment, "@") {
		return wildcard
	}
	digit := strings.IndexFunc(segment, unicode.IsDigit)
	if digit < 0 && len(segment) <= maxSegmentBytes {
		return segment
	}
	if digit < 0 || digit > maxSegmentBytes {
		return firstWord(segment[:maxSegmentBytes])
	}
	number := segment[digit:]
	if at := strings.IndexAny(number, wordSeparators); at >= 0 {
		number = number[:at]
	}
	start := strings.LastIndexAny(segment[:digit], wordSeparators) + 1
	// In "user123" the letters are a word. In "f3a9" and in the "ab123456" of a UUID they are part of the ID.
	letters := segment[start:digit]
	hexadecimal := strings.Trim(letters, "abcdefABCDEF") == "" && len(letters)+len(number) >= leastHexDigits
	if hexadecimal || strings.ContainsFunc(number, unicode.IsLetter) {
		return segment[:start] + wildcard
	}
	return segment[:digit] + wildcard
}

// isNumberedWord reports whether a segment is like "v2", "oauth2" or "i18n".
func isNumberedWord(segment string) bool {
	digits := 0
	for i, r := range segment {
		if unicode.IsDigit(r) && i == 0 {
			return false
		}
		if unicode.IsDigit(r) {
			digits++
		}
	}
	return digits > 0 && digits <= 2 && len(segment) <= maxSegmentBytes && isText(segment) && !strings.Contains(segment, "@")
}

func isHexadecimal(segment string) bool {
	return strings.Trim(segment, "0123456789abcdefABCDEF-") == ""
}

func isText(segment string) bool {
	return utf8.ValidString(segment) && !strings.ContainsFunc(segment, unicode.IsControl)
}
