package schema

import (
	"math"
	"slices"
	"strings"

	"clusternode/internal/command/errtext"
)

// ErrSkipInitialScan refuses the option SKIPINITIALSCAN.
const ErrSkipInitialScan = errtext.Wording("ERR SKIPINITIALSCAN is not supported: an index always covers all matching keys. Leave the option out")

// ErrTooManyFields refuses a schema with more than MaxFields fields.
var ErrTooManyFields = errtext.Phrase("ERR Schema is limited to %d fields", MaxFields)

const errTemporary = errtext.Wording("ERR TEMPORARY is not supported: give the keys a TTL, and remove the index with FT.DROPINDEX")

// Parse reads the arguments of FT.CREATE that follow the name. Its errors are complete replies.
// It does not check JSON paths, the filter or the language.
func Parse(name string, args []string) (*Definition, error) {
	d, unsupported, err := ParseForeign(name, args)
	if err != nil {
		return nil, err
	}
	if unsupported != nil {
		return nil, unsupported
	}
	return d, nil
}

// ParseForeign is Parse for a command that Redis has already executed. It leaves out SKIPINITIALSCAN
// and TEMPORARY, which an index can do without, and describes that in unsupported.
func ParseForeign(name string, args []string) (d *Definition, unsupported, err error) {
	return parse(name, newArguments(args))
}

func parse(name string, a *arguments) (d *Definition, unsupported, err error) {
	if err := CheckName("an index", name); err != nil {
		return nil, nil, err
	}
	d = &Definition{Name: name, Language: DefaultLanguage, Score: 1}
	for a.Err == nil && !a.accept("SCHEMA") {
		switch {
		case a.accept("SKIPINITIALSCAN"):
			unsupported = ErrSkipInitialScan
		case a.accept("TEMPORARY"):
			a.integer("TEMPORARY", 0, math.MaxInt)
			unsupported = errTemporary
		default:
			d.readOption(a)
		}
	}
	if a.Err != nil {
		return nil, nil, a.Err
	}
	if len(d.Prefixes) == 0 {
		d.Prefixes = []string{""}
	}
	d.NoHighlight = d.NoHighlight || d.NoOffsets
	d, err = d.withFields(a)
	return d, unsupported, err
}

// CheckName checks the length of a name. what is "an index", for example.
func CheckName(what, name string) error {
	if name == "" || len(name) > MaxName {
		return errtext.Phrase("ERR The name of %s must have from 1 to %d bytes", what, MaxName)
	}
	return nil
}

func (d *Definition) readOption(a *arguments) {
	switch {
	case len(a.Rest) == 0:
		a.fail("No schema found: the fields must follow the word SCHEMA")
	case a.acceptFlag(d.flags()), d.readValkeyOption(a):
	case a.accept("MAXTEXTFIELDS"): // every index can grow to MaxTextFields
	case a.accept("ASYNC"): // every index is built in the background
	case a.accept("NOSCOREIDX"): // no index has the lists by score that RediSearch 1 had
	case a.accept("ON"):
		d.On = KeyType(a.choice("ON", keyTypeNames))
	case a.accept("PREFIX"):
		d.Prefixes = a.list("PREFIX", MaxPrefixes)
	case a.accept("FILTER"):
		d.Filter = a.value("FILTER")
	case a.accept("LANGUAGE"):
		d.Language = strings.ToLower(a.value("LANGUAGE"))
		if d.Language == "schema" {
			a.fail("Invalid language: LANGUAGE needs a value")
		}
	case a.accept("LANGUAGE_FIELD"):
		d.LanguageField = a.value("LANGUAGE_FIELD")
	case a.accept("SCORE"):
		if d.Score = a.number("SCORE", 1); a.Err != nil {
			a.Err = errtext.Wording("ERR Invalid score: " + strings.TrimPrefix(a.Err.Error(), "ERR "))
		}
	case a.accept("SCORE_FIELD"):
		d.ScoreField = a.value("SCORE_FIELD")
	case a.accept("PAYLOAD_FIELD"):
		d.PayloadField = a.value("PAYLOAD_FIELD")
	case a.accept("STOPWORDS"):
		d.OwnStopWords = true
		d.StopWords = a.list("STOPWORDS", MaxStopWords)
		for i, word := range d.StopWords {
			d.StopWords[i] = strings.ToLower(word)
		}
	case a.accept("INDEXALL"): // it speeds up the query * in Redis; here every index lists its documents
		if !a.accept("ENABLE") && !a.accept("DISABLE") {
			a.fail("Invalid argument for `INDEXALL`, use ENABLE/DISABLE")
		}
	default:
		a.fail("Unknown argument `%.100s` before SCHEMA", a.Rest[0])
	}
}

// WithFields returns a copy of d with more fields. args are the words after SCHEMA or SCHEMA ADD.
func (d *Definition) WithFields(args []string) (*Definition, error) {
	return d.withFields(newArguments(args))
}

func (d *Definition) withFields(a *arguments) (*Definition, error) {
	next := *d
	next.Fields = slices.Clone(d.Fields)
	if len(a.Rest) == 0 {
		a.fail("Fields arguments are missing: the schema needs at least one field")
	}
	for len(a.Rest) > 0 {
		f := readField(a, d.On)
		switch {
		case next.FieldIndex(f.Name) >= 0:
			a.fail("Duplicate field in schema - %.100s", f.Name)
		case len(next.Fields) == MaxFields:
			a.Fail(ErrTooManyFields)
		case f.Type == Text && next.TextFields() == MaxTextFields:
			a.fail("Schema is limited to %d TEXT fields", MaxTextFields)
		}
		next.Fields = append(next.Fields, f)
	}
	if next.size() > MaxSize {
		a.fail("The definition of an index is limited to %d bytes", MaxSize)
	}
	if a.Err != nil {
		return nil, a.Err
	}
	return &next, nil
}

// TextFields returns the number of TEXT fields.
func (d *Definition) TextFields() (n int) {
	for i := range d.Fields {
		if d.Fields[i].Type == Text {
			n++
		}
	}
	return n
}

func (d *Definition) size() (n int) {
	for _, word := range d.Arguments() {
		n += len(word) + 1
	}
	return n
}
