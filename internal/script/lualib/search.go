package lualib

import (
	"strings"

	lua "github.com/yuin/gopher-lua"
)

// searchArguments returns the arguments of string.find and string.match, with
// the initial position as an offset.
func searchArguments(L *lua.LState) (subject, source string, from int) {
	subject, source = CheckString(L, 1), CheckString(L, 2)
	return subject, source, min(max(absolute(subject, OptInt(L, 3, 1))-1, 0), len(subject))
}

func (e *Env) stringFind(L *lua.LState) int {
	subject, source, from := searchArguments(L)
	if lua.LVAsBool(L.Get(4)) || !strings.ContainsAny(beforeNUL(source), "$%(*+-.?[^") {
		i := strings.Index(subject[from:], source)
		if i < 0 {
			e.charge(len(subject) - from + len(source))
			return results(L, lua.LNil)
		}
		e.charge(i + len(source))
		return results(L, intValue(from+i+1), intValue(from+i+len(source)))
	}
	m := matcher{env: e, state: L, pattern: e.compile(source), subject: subject}
	if !m.find(from) {
		return results(L, lua.LNil)
	}
	count := results(L, intValue(m.whole.start+1), intValue(m.whole.end))
	if len(m.pattern.captures) > 0 {
		count += m.pushCaptures()
	}
	return count
}

func (e *Env) stringMatch(L *lua.LState) int {
	subject, source, from := searchArguments(L)
	m := matcher{env: e, state: L, pattern: e.compile(source), subject: subject}
	if !m.find(from) {
		return results(L, lua.LNil)
	}
	return m.pushCaptures()
}

func (e *Env) stringGMatch(L *lua.LState) int {
	subject, source := CheckString(L, 1), CheckString(L, 2)
	if strings.HasPrefix(source, "^") {
		source = "%" + source // In gmatch, the caret is an ordinary character.
	}
	from := 0
	next := func(L *lua.LState) int {
		m := matcher{env: e, state: L, pattern: e.compile(source), subject: subject}
		if !m.find(from) {
			return 0
		}
		from = m.resumeAt()
		return m.pushCaptures()
	}
	// As upvalues, the strings count towards the memory that the script uses.
	return results(L, L.NewClosure(next, L.Get(1), L.Get(2)))
}

func (e *Env) stringGSub(L *lua.LState) int {
	subject, source, replacement := CheckString(L, 1), CheckString(L, 2), L.Get(3)
	limit := optInt32(L, 4, len(subject)+1)
	template, isTemplate := ToString(replacement)
	if !isTemplate && replacement.Type() != lua.LTFunction && replacement.Type() != lua.LTTable {
		ArgError(L, 3, "string/function/table expected")
	}
	m := matcher{env: e, state: L, pattern: e.compile(source), subject: subject}
	if m.pattern.anchored {
		limit = min(limit, 1)
	}
	var b strings.Builder
	count, copied := 0, 0
	for from := 0; count < limit && m.find(from); from = m.resumeAt() {
		if count++; count == 1 {
			b.Grow(min(len(subject)+len(template), reserveThreshold))
		}
		e.write(&b, subject[copied:m.whole.start])
		copied = m.whole.end
		if isTemplate {
			m.expand(&b, template)
		} else {
			e.write(&b, m.lookUp(replacement, b.Cap()))
		}
	}
	if count > 0 {
		e.write(&b, subject[copied:])
		subject = b.String()
	}
	return results(L, stringValue(subject), intValue(count))
}

// expand writes template with %0 to %9 replaced by the match and its captures.
func (m *matcher) expand(b *strings.Builder, template string) {
	for {
		text, rest, found := strings.Cut(template, "%")
		m.env.write(b, text)
		if !found {
			return
		}
		if rest == "" {
			rest = "\x00" // Lua reads the terminator of the C string.
		}
		text, template = rest[:1], rest[1:]
		if text == "0" {
			text = m.text(m.whole)
		} else if isDigit(text[0]) {
			text, _ = ToString(m.capture(int(text[0] - '1')))
		}
		m.env.write(b, text)
	}
}

// lookUp returns the text that a table or a function substitutes for the match.
// buffered is the size of the unfinished result.
func (m *matcher) lookUp(replacement lua.LValue, buffered int) string {
	held := buffered + cap(m.pattern.items)*itemSize
	m.env.hold(held)
	defer m.env.hold(-held)
	var v lua.LValue
	if replacement.Type() == lua.LTTable {
		v = m.state.GetTable(replacement, m.capture(0))
	} else {
		v = m.env.call(m.state, replacement, m.appendCaptures(make([]lua.LValue, 0, 8))...)
	}
	if lua.LVIsFalse(v) {
		return m.text(m.whole)
	}
	text, ok := ToString(v)
	if !ok {
		Errorf(m.state, "invalid replacement value (a %s)", v.Type())
	}
	return text
}
