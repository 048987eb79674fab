package document

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/maphash"
	"math"
	"math/bits"
	"slices"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"

	"clusternode/internal/datatype/json/dialect"
)

// Parse packs a JSON text, and returns how many containers enclose each other in it. Of members with the same
// name, the first gives the position and the last the value. If round is not nil, it applies to the numbers in
// arrays. The result is inline however long it is; see Store.
func (d *Doc) Parse(text []byte, round *Precision) (v Value, depth int, err error) {
	d.Spend(len(text) / 4)
	p := parser{doc: d, text: text, out: d.alloc(len(text) + 16), round: round}
	if p.value(0) {
		if p.peek(); p.at == len(text) {
			return p.out, p.depth, nil
		}
		p.fail("trailing characters")
	}
	return nil, 0, p.err
}

// parser's methods return false after they have set err.
type parser struct {
	doc   *Doc
	text  []byte
	at    int
	out   []byte
	depth int // the greatest so far
	round *Precision
	err   error
}

func (p *parser) fail(problem string) bool {
	if p.at >= len(p.text) {
		problem = "EOF while parsing a value"
	}
	read := p.text[:min(p.at, len(p.text))]
	column := min(p.at+1, len(p.text)) - bytes.LastIndexByte(read, '\n') - 1
	p.err = fmt.Errorf("%s at line %d column %d", problem, 1+bytes.Count(read, []byte{'\n'}), column)
	return false
}

// peek skips white space and returns the next byte, or 0 at the end.
func (p *parser) peek() byte {
	for ; p.at < len(p.text); p.at++ {
		if c := p.text[p.at]; c > ' ' || c != ' ' && c != '\n' && c != '\t' && c != '\r' {
			return c
		}
	}
	return 0
}

// take consumes the next byte if it is c.
func (p *parser) take(c byte) bool {
	if p.at < len(p.text) && p.text[p.at] == c {
		p.at++
		return true
	}
	return false
}

func (p *parser) value(depth int) bool {
	switch c := p.peek(); {
	case c == '"':
		return p.string()
	case c == '-' || c-'0' <= 9:
		return p.number()
	case c == '{':
		return p.container(Object, '}', depth+1)
	case c == '[':
		return p.container(Array, ']', depth+1)
	case c == 't':
		return p.literal(Boolean, "true")
	case c == 'f':
		return p.literal(Boolean, "false")
	case c == 'n':
		return p.literal(Null, "null")
	}
	return p.fail("expected value")
}

func (p *parser) literal(k Kind, word string) bool {
	for i := range len(word) {
		if !p.take(word[i]) {
			return p.fail("expected ident")
		}
	}
	p.out = append(appendHeader(p.out, k, len(word)), word...)
	return true
}

// begin leaves one byte for the header of a value, and returns where its content starts.
func (p *parser) begin() int {
	p.out = append(p.out, 0)
	return len(p.out)
}

func (p *parser) end(k Kind, start int) {
	var buf [binary.MaxVarintLen64]byte
	header := appendHeader(buf[:0], k, len(p.out)-start)
	if len(header) > 1 {
		p.out = append(p.out, header[1:]...)
		copy(p.out[start+len(header)-1:], p.out[start:])
	}
	copy(p.out[start-1:], header)
}

func (p *parser) container(k Kind, closer byte, depth int) bool {
	if p.depth = max(p.depth, depth); depth > p.doc.DepthLimit() {
		return p.fail("recursion limit exceeded")
	}
	p.at++
	start, n := p.begin(), 0
	for ; p.peek() != closer; n++ {
		if n > 0 && !p.take(',') {
			return p.fail("expected `,` or `" + string(closer) + "`")
		}
		if k == Object && !p.name() || !p.value(depth) {
			return false
		}
	}
	p.at++
	if k == Object && n > 1 && mayRepeatNames(p.out[start:], n) {
		p.out = append(p.out[:start], uniqueMembers(p.out[start:])...)
	}
	if k == Array && p.round != nil && !p.roundElements(start) {
		return false
	}
	p.end(k, start)
	return true
}

func (p *parser) name() bool {
	if p.peek() != '"' {
		return p.fail("key must be a string")
	}
	if !p.string() {
		return false
	}
	p.peek()
	return p.take(':') || p.fail("expected `:`")
}

// mayRepeatNames reports whether two of n members have names with the same hash.
func mayRepeatNames(members []byte, n int) bool {
	var buf [64]uint64
	seen := buf[:]
	if 2*n > len(buf) {
		seen = make([]uint64, 1<<bits.Len(uint(n+n/2)))
	}
	mask := uint64(len(seen) - 1)
	return !eachMember(members, func(name []byte, _ Value) bool {
		h := maphash.Bytes(seed, name) | 1<<63
		i := h & mask
		for seen[i] != 0 && seen[i] != h {
			i = (i + 1) & mask
		}
		isNew := seen[i] == 0
		seen[i] = h
		return isNew
	})
}

func uniqueMembers(members []byte) (unique []byte) {
	last := map[string]Value{}
	eachMember(members, func(name []byte, v Value) bool {
		last[string(name)] = v
		return true
	})
	eachMember(members, func(name []byte, _ Value) bool {
		if v, ok := last[string(name)]; ok {
			unique = append(Append(unique, String, name), v...)
			delete(last, string(name))
		}
		return true
	})
	return unique
}

// roundElements rounds the numbers at the start of an array. Release 0.3.0 did so only if the array had nothing
// else, and at least one float.
func (p *parser) roundElements(start int) bool {
	elements, likeRedis := p.out[start:], p.doc.Dialect.LikeRedis()
	onlyNumbers := eachValue(elements, Value.IsNumber)
	if !likeRedis && (!onlyNumbers || eachValue(elements, func(v Value) bool { return v.tag() == Integer })) {
		return true
	}
	p.out = p.out[:start]
	leading := true
	return eachValue(slices.Clone(elements), func(v Value) bool {
		if leading = leading && v.IsNumber(); !leading {
			p.out = append(p.out, v...)
			return true
		}
		switch f := p.round.round(v.Float()); {
		case math.Abs(f) > p.round.max:
			p.err = fmt.Errorf("value out of range for %s", p.round.Name)
		case !likeRedis:
			p.out = p.round.appendOriginal(p.out, f)
		case onlyNumbers:
			p.out = AppendFloat(p.out, p.round.Shorten(f), 64)
		default:
			p.out = AppendFloat(p.out, f, 64)
		}
		return p.err == nil
	})
}

// digits consumes one or more digits.
func (p *parser) digits() bool {
	start := p.at
	for p.at < len(p.text) && p.text[p.at]-'0' <= 9 {
		p.at++
	}
	return p.at > start || p.fail("invalid number")
}

func (p *parser) number() bool {
	start := p.at
	negative := p.take('-')
	zero := p.take('0')
	if !zero && !p.digits() {
		return false
	}
	fraction := p.take('.')
	if fraction && !p.digits() {
		return false
	}
	exponent := p.take('e') || p.take('E')
	if exponent {
		if _ = p.take('+') || p.take('-'); !p.digits() {
			return false
		}
	}
	switch text := p.text[start:p.at]; {
	case !fraction && !exponent && !(negative && zero) && (len(text) < 19 || fitsInteger(text)):
		p.out = Append(p.out, Integer, text)
	case fraction && !exponent && len(text) <= 16 && text[len(text)-1] != '0' && !(zero && bytes.Contains(text, []byte(".0000"))):
		p.out = Append(p.out, Float, text) // at most 15 digits, so it is canonical
	default:
		f, _ := strconv.ParseFloat(string(text), 64) // an error gives an infinity
		if p.doc.Dialect == dialect.Redis {
			if inexact := parseLikeRedis(text); inexact != f {
				f, p.doc.Unportable = inexact, true
			}
		}
		if math.IsInf(f, 0) {
			p.at--
			return p.fail("number out of range")
		}
		p.out = AppendFloat(p.out, f, 64)
	}
	return true
}

func fitsInteger(text []byte) bool {
	limit := "18446744073709551615"
	if text[0] == '-' {
		limit = "-9223372036854775808"
	}
	return len(text) < len(limit) || len(text) == len(limit) && string(text) <= limit
}

func (p *parser) string() bool {
	p.at++
	start := p.begin()
	for {
		run := p.text[p.at:]
		run = run[:plainPrefix(run)]
		if !utf8.Valid(run) {
			return p.fail("invalid unicode code point")
		}
		p.out = append(p.out, run...)
		p.at += len(run)
		switch {
		case p.take('"'):
			p.end(String, start)
			return true
		case !p.take('\\'):
			return p.fail("control character found while parsing a string")
		}
		r, n := Unescape(p.text[p.at:])
		if n == 0 {
			return p.fail("invalid escape")
		}
		p.out = utf8.AppendRune(p.out, r)
		p.at += n
	}
}

// The characters that have a short escape, and the letters of these escapes.
const (
	escapedChars  = "\"\\\b\f\n\r\t/"
	escapeLetters = `"\bfnrt/`
)

// Unescape decodes the JSON escape that follows a backslash, and returns its length, or 0 if it is invalid.
func Unescape(b []byte) (r rune, n int) {
	if len(b) == 0 {
		return 0, 0
	}
	if i := bytes.IndexByte([]byte(escapeLetters), b[0]); i >= 0 {
		return rune(escapedChars[i]), 1
	}
	r, ok := codeUnit(b)
	if !ok {
		return 0, 0
	}
	if !utf16.IsSurrogate(r) {
		return r, 5
	}
	if len(b) > 5 && b[5] == '\\' {
		low, _ := codeUnit(b[6:])
		if r = utf16.DecodeRune(r, low); r != utf8.RuneError {
			return r, 11
		}
	}
	return 0, 0
}

func codeUnit(b []byte) (rune, bool) {
	if len(b) < 5 || b[0] != 'u' {
		return 0, false
	}
	n, err := strconv.ParseUint(string(b[1:5]), 16, 16)
	return rune(n), err == nil
}

// plainPrefix is the number of bytes before the first quote, backslash or control character.
func plainPrefix(b []byte) (n int) {
	const ones, highBits = 0x0101010101010101, 0x8080808080808080
	for ; n+8 <= len(b); n += 8 {
		// A subtraction sets the high bit of an ASCII byte that is below the subtrahend.
		w := binary.LittleEndian.Uint64(b[n:])
		if found := ((w - ones*' ') | ((w ^ ones*'"') - ones) | ((w ^ ones*'\\') - ones)) &^ w & highBits; found != 0 {
			return n + bits.TrailingZeros64(found)/8
		}
	}
	for n < len(b) && b[n] >= ' ' && b[n] != '"' && b[n] != '\\' {
		n++
	}
	return n
}
