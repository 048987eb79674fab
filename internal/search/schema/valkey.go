package schema

import (
	"math"
	"slices"
	"strings"
)

// The defaults of valkey-search. They correspond to the fixed rules for words and stems here.
const (
	valkeyPunctuation = ",.<>{}[]\"':;!@#$%^&*()-+=~/\\|?"
	valkeyMinStemSize = 4
	valkeyStopWords   = "a an and are as at be but by for if in into is it no not of on or such that the their then there these they this to was will with"
)

// valkeyOptions are the options of an index that only valkey-search has.
type valkeyOptions struct {
	noStem bool
	custom string // an option that changes which words match, and has no equivalent here
}

// ParseValkey is ParseForeign for the FT.CREATE of valkey-search, which has more options and other defaults.
func ParseValkey(name string, args []string) (d *Definition, unsupported, err error) {
	var o valkeyOptions
	a := newArguments(args)
	a.valkey = &o
	d, unsupported, err = parse(name, a)
	if err != nil {
		return nil, nil, err
	}
	if o.custom != "" && d.TextFields() > 0 {
		a.fail("%s is supported only with its default value", o.custom)
		return nil, nil, a.Err
	}
	if strings.Join(slices.Sorted(slices.Values(d.StopWords)), " ") == valkeyStopWords {
		d.OwnStopWords = false
		d.StopWords = nil
	}
	for i := range d.Fields {
		f := &d.Fields[i]
		f.NoStem = f.NoStem || f.Type == Text && o.noStem
		if f.Type == Tag && f.Separator == 0 { // JSON values are split too
			f.Separator = ','
		}
	}
	return d, unsupported, nil
}

// readValkeyOption reports false if the next word is not an index option of valkey-search alone.
func (d *Definition) readValkeyOption(a *arguments) bool {
	switch {
	case a.valkey == nil:
		return false
	case a.accept("WITHOFFSETS"):
		d.NoOffsets = false
	case a.accept("NOSTEM"):
		a.valkey.noStem = true
	case a.accept("NOSTOPWORDS"):
		d.OwnStopWords = true
		d.StopWords = nil
	case a.accept("PUNCTUATION"):
		given := a.value("PUNCTUATION")
		if strings.Trim(given, valkeyPunctuation) != "" || strings.Trim(valkeyPunctuation, given) != "" { // in any order
			a.valkey.custom = "PUNCTUATION"
		}
	case a.accept("MINSTEMSIZE"):
		if a.integer("MINSTEMSIZE", 1, math.MaxInt) != valkeyMinStemSize {
			a.valkey.custom = "MINSTEMSIZE"
		}
	default:
		return false
	}
	return true
}

// readValkeyOption reports false if the next word is not a field option of valkey-search alone.
func (f *Field) readValkeyOption(a *arguments) bool {
	switch {
	case a.valkey == nil:
		return false
	case f.Type == Text && a.accept("NOSUFFIXTRIE"):
		f.WithSuffixTrie = false
		return true
	}
	return f.Type == Vector && a.accept("SORTABLE") // without an effect
}
