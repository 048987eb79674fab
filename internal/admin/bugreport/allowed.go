package bugreport

import (
	_ "embed"
	"strings"

	"clusternode/config"
)

// withheld stands for a value that a report may not contain.
const withheld = "(withheld)"

var (
	//go:embed directives.txt
	directivesFile string
	//go:embed info_numbers.txt
	infoNumbersFile string
	//go:embed info_words.txt
	infoWordsFile string

	directives  = readList(directivesFile)
	infoNumbers = readList(infoNumbersFile)
	infoWords   = readList(infoWordsFile)
)

// The forms of allowed values.
var (
	number    = lazily(`^-?[0-9]{1,20}(\.[0-9]{1,20})?%?$`)
	word      = lazily(`^[\w.|-]{0,64}$`)
	words     = lazily(`^[\w.,%$+ -]*$`)
	nodeID    = lazily(`^[0-9a-f]{40}$`)
	slotsText = lazily(`^[0-9 ,-]*$`)
)

// maxValueBytes bounds a value. The IDs of all voters fit.
const maxValueBytes = 4096

func readList(file string) map[string]bool {
	names := map[string]bool{}
	for line := range strings.Lines(file) {
		if strings.HasPrefix(line, "#") {
			continue
		}
		for name := range strings.FieldsSeq(line) {
			names[name] = true
		}
	}
	return names
}

// inForm returns a value if it has the form, and otherwise withheld.
func inForm(form pattern, value string) string {
	if len(value) > maxValueBytes || !form.MatchString(value) {
		return withheld
	}
	return value
}

// forms are the allowed fields of one kind of record.
type forms map[string]pattern

// numbers allows numeric fields.
func numbers(names string) forms {
	f := forms{}
	for name := range strings.FieldsSeq(names) {
		f[name] = number
	}
	return f
}

// and allows more fields.
func (f forms) and(form pattern, names string) forms {
	for name := range strings.FieldsSeq(names) {
		f[name] = form
	}
	return f
}

func (f forms) filter(record map[string]string) Fields {
	allowed := Fields{}
	for name, value := range record {
		if form := f[name]; form != nil {
			allowed[name] = inForm(form, value)
		}
	}
	return allowed
}

// filterConfig keeps the values of the allowed directives. Of this release's other directives, it tells whether they are set.
func filterConfig(all map[string]string) Fields {
	allowed := Fields{}
	for name, value := range all {
		d := config.Lookup(name)
		switch {
		case d == nil:
		case directives[d.Name]:
			allowed[d.Name] = inForm(words, value)
		case value == "":
			allowed[d.Name] = ""
		default:
			allowed[d.Name] = withheld
		}
	}
	return allowed
}

// errorCodes are the servers' own. A script can reply with any other.
var errorCodes = readList(`ASK BUSY BUSYGROUP BUSYKEY CLUSTERDOWN CROSSSLOT DENIED ERR EXECABORT INVALIDOBJ IOERR LOADING MASTERDOWN MISCONF
	MOVED NOAUTH NOGROUP NOMASTERLINK NOPERM NOPROTO NOREPLICAS NOSCRIPT NOTBUSY OOM READONLY REDIRECT TRYAGAIN UNBLOCKED UNKILLABLE
	WRONGPASS WRONGTYPE`)
