package query

// PhoneticMode says whether a term matches the words that sound like it, in fields with PHONETIC.
type PhoneticMode uint8

// The values of $phonetic.
const (
	PhoneticByField PhoneticMode = iota // yes, unless the term is verbatim
	PhoneticOn
	PhoneticOff
)

// setPhonetic applies $phonetic to the terms of a clause that have no value of their own.
func (p *parser) setPhonetic(n Node, a attribute) {
	mode := PhoneticOff
	if p.boolean(a) {
		mode = PhoneticOn
	}
	// Release 0.4.0 accepted false for any field, and its indexes have no PHONETIC.
	if mode == PhoneticOff && !p.def.HasPhonetic() {
		return
	}
	Walk(n, func(n Node) {
		p.countClause() // nested attributes visit a clause repeatedly
		term, ok := n.(*Term)
		if !ok || term.Phonetic != PhoneticByField || p.err != nil {
			return
		}
		term.Phonetic = mode
		if !p.hasPhonetic(term.Fields) {
			p.failAt(a.pos, "field does not support phonetics", "declare it with PHONETIC")
		}
	})
}

func (p *parser) hasPhonetic(fields Fields) bool {
	for _, i := range fields {
		if p.def.Fields[i].Phonetic != "" {
			return true
		}
	}
	return fields == nil && p.def.HasPhonetic()
}
