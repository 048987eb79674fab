package labels

import (
	"bytes"
	"errors"

	"clusternode/internal/datatype/timeseries/series"
)

// The limits of a filter.
const (
	maxConditions = 1024
	maxValues     = 1_000_000
)

var (
	errSyntax    = errors.New("ERR TSDB: failed parsing labels")
	errNoMatcher = errors.New("ERR TSDB: please provide at least one matcher")
	errTooLong   = errors.New("ERR TSDB: a filter can have at most 1024 expressions and 1000000 values")
)

// Filter selects the series that meet all of its conditions.
type Filter []condition

// A condition requires or forbids a label.
type condition struct {
	name     string
	values   map[string]bool // nil for any value
	required bool
}

// selects reports whether the index can list the series that meet the condition.
func (c *condition) selects() bool { return c.required && c.values != nil }

// ParseFilter reads expressions such as a=b, a!=(b,c) and a=. Its errors are replies.
func ParseFilter(args [][]byte) (Filter, error) {
	if len(args) > maxConditions {
		return nil, errTooLong
	}
	var f Filter
	selects, values := false, 0
	for _, arg := range args {
		if values += 1 + bytes.Count(arg, []byte(",")); values > maxValues {
			return nil, errTooLong
		}
		c, ok := parseCondition(arg)
		if !ok {
			return nil, errSyntax
		}
		f = append(f, c)
		selects = selects || c.selects()
	}
	if !selects {
		return nil, errNoMatcher
	}
	return f, nil
}

func parseCondition(arg []byte) (c condition, ok bool) {
	operator, isList := "=", bytes.Contains(arg, []byte("=("))
	if bytes.Contains(arg, []byte("!=")) {
		operator, isList = "!=", bytes.Contains(arg, []byte("!=("))
	}
	name, rest := token(arg, operator)
	value, _ := token(rest, operator)
	if len(name) == 0 || len(name) == len(arg) {
		return c, false
	}
	c = condition{name: string(name), required: operator == "="}
	switch {
	case isList:
		c.values, ok = parseList(value)
		return c, ok
	case len(value) == 0:
		c.required = !c.required
	default:
		c.values = map[string]bool{string(value): true}
	}
	return c, true
}

// token returns the first run of other bytes than the separators. As in Redis, a value therefore ends
// at any character of its operator.
func token(text []byte, separators string) (first, rest []byte) {
	text = bytes.TrimLeft(text, separators)
	if end := bytes.IndexAny(text, separators); end >= 0 {
		return text[:end], text[end:]
	}
	return text, nil
}

func parseList(list []byte) (values map[string]bool, ok bool) {
	if len(list) < 2 || list[0] != '(' || list[len(list)-1] != ')' {
		return nil, false
	}
	values = map[string]bool{}
	if len(list) > 2 {
		for value := range bytes.SplitSeq(list[1:len(list)-1], []byte(",")) {
			values[string(value)] = true
		}
	}
	return values, !values[""]
}

// Matches tests a stored series.
func (f Filter) Matches(s series.Series) bool {
	for _, c := range f {
		found := false
		for name, value := range s.Labels() {
			if found = string(name) == c.name && (c.values == nil || c.values[string(value)]); found {
				break
			}
		}
		if found != c.required {
			return false
		}
	}
	return true
}

func (f Filter) matchesEntry(e *entry) bool {
	for _, c := range f {
		found := false
		for _, p := range e.postings {
			if found = p.name == c.name && (c.values == nil || c.values[p.value]); found {
				break
			}
		}
		if found != c.required {
			return false
		}
	}
	return true
}
