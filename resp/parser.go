package resp

import (
	"bytes"
	"fmt"
	"slices"

	"clusternode/internal/sys/bufpool"
)

// Limits bound what the parser accepts, in bytes or arguments.
type Limits struct {
	MaxArgs   int // arguments of a command
	MaxBulk   int // length of one argument
	MaxInline int // length of an inline command, or of a length line
	// Anonymous chooses the error texts for clients that have not
	// authenticated.
	Anonymous bool
}

const (
	// maxInline is how long an inline command or a length line may be.
	maxInline = 64 << 10
	// maxArgs is Redis' bound for the length of a command, INT_MAX.
	maxArgs = 1<<31 - 1
	// What a client may send before it has authenticated.
	anonymousArgs = 10
	anonymousBulk = 16384
)

// AuthenticatedLimits are the limits for clients that may run commands;
// maxBulk is proto-max-bulk-len.
func AuthenticatedLimits(maxBulk int) Limits {
	return Limits{MaxArgs: maxArgs, MaxBulk: maxBulk, MaxInline: maxInline}
}

// AnonymousLimits are the limits before authentication.
func AnonymousLimits() Limits {
	return Limits{MaxArgs: anonymousArgs, MaxBulk: anonymousBulk, MaxInline: maxInline, Anonymous: true}
}

// ProtocolError is what a client reads, behind "-ERR ", before it is closed.
type ProtocolError string

func (e ProtocolError) Error() string { return string(e) }

const (
	errInlineTooBig  = ProtocolError("Protocol error: too big inline request")
	errQuotes        = ProtocolError("Protocol error: unbalanced quotes in request")
	errCountTooBig   = ProtocolError("Protocol error: too big mbulk count string")
	errCount         = ProtocolError("Protocol error: invalid multibulk length")
	errAnonymousArgs = ProtocolError("Protocol error: unauthenticated multibulk length")
	errBulkTooBig    = ProtocolError("Protocol error: too big bulk count string")
	errBulk          = ProtocolError("Protocol error: invalid bulk length")
	errBulkEnd       = ProtocolError("Protocol error: invalid CRLF in request")
	errInlineNUL     = ProtocolError("Protocol error: NUL byte in inline request")
	errAnonymousBulk = ProtocolError("Protocol error: unauthenticated bulk length")
)

// Parser is the framing state of one connection. The zero value is ready.
type Parser struct {
	// Of an incomplete array command: the arguments found so far, how many
	// are to come, and where to go on. spans is nil between commands.
	spans []span
	left  int
	pos   int
	open  span // the argument of which a part has come; from is 0: none
	// scanned: how much of an unfinished line holds no line end.
	scanned int
}

// span is one argument as offsets from the start of the command.
type span struct{ from, to int }

// A request gets a slice from longSpans only once manySpans of its arguments have arrived.
const manySpans = 1024

var longSpans bufpool.Slices[span]

// Reset forgets an incomplete command; the next call of Next starts anew.
func (p *Parser) Reset() { *p = Parser{} }

// Need is the length that the incomplete command is known to have at least,
// counted from its first byte; 0 if nothing is known.
func (p *Parser) Need() int {
	if p.open.from == 0 {
		return 0
	}
	return p.open.to + 2
}

// Arguments is how many arguments of the incomplete command have arrived.
func (p *Parser) Arguments() int { return len(p.spans) }

// Missing is how many arguments of the incomplete command have not arrived completely.
func (p *Parser) Missing() int { return p.left }

// Open says of the argument that the incomplete command ends in how many are before it, where
// its length stands, counted from the command's first byte, and where it begins and ends itself.
// Without such an argument all are 0.
func (p *Parser) Open() (before, line, from, to int) {
	if p.open.from == 0 {
		return 0, 0, 0, 0
	}
	return len(p.spans), p.pos, p.open.from, p.open.to
}

// Arg is a complete argument of the incomplete command that data begins with.
func (p *Parser) Arg(data []byte, i int) []byte { return data[p.spans[i].from:p.spans[i].to] }

// Next takes the command at the start of data. It appends the arguments to
// args and returns them with the number of bytes the command takes; n is 0 if
// data ends inside the command: then the caller calls again with the same
// bytes and more behind them. An empty command has n > 0 and no arguments.
// After an error the stream has no meaning any more.
func (p *Parser) Next(data []byte, args [][]byte, lim *Limits) (out [][]byte, n int, err error) {
	if len(data) == 0 {
		return args, 0, nil
	}
	if data[0] != '*' {
		return p.inline(data, args, lim)
	}
	if p.spans == nil {
		out, n, err = p.whole(data, args, lim)
		if n > 0 || err != nil {
			return out, n, err
		}
		args = out[:len(args)] // it may have grown
	}
	return p.partial(data, args, lim)
}

// whole parses a command that is complete, without keeping anything; n is 0 if
// it is not.
func (p *Parser) whole(data []byte, args [][]byte, lim *Limits) (out [][]byte, n int, err error) {
	count, pos, err := countLine(data, 1, p.scanned, lim)
	if err != nil || pos == 0 {
		return args, 0, err
	}
	for ; count > 0; count-- {
		size, length := shortBulkLine(data[pos:])
		if pos += length; length == 0 {
			size, pos, err = bulkLine(data, pos, 0, lim)
		}
		if err != nil || pos == 0 || size > len(data)-pos-2 {
			return args, 0, err
		}
		if !endsBulk(data, pos+size) {
			return args, 0, errBulkEnd
		}
		args = append(args, data[pos:pos+size:pos+size])
		pos += size + 2
	}
	p.Reset()
	return args, pos, nil
}

// endsBulk reports whether CRLF is at the end of an argument. Otherwise its length was wrong, and so is the value.
func endsBulk(data []byte, end int) bool { return string(data[end:end+2]) == "\r\n" }

// partial parses a command that comes in pieces: from where it stopped.
func (p *Parser) partial(data []byte, args [][]byte, lim *Limits) (out [][]byte, n int, err error) {
	if p.spans == nil {
		count, pos, err := countLine(data, 1, p.scanned, lim)
		if err != nil {
			return args, 0, err
		}
		if pos == 0 {
			p.scanned = max(len(data)-2, 0) // all but the last byte, perhaps a lone '\r'
			return args, 0, nil
		}
		p.spans = make([]span, 0, min(count, 16))
		p.left, p.pos, p.scanned = count, pos, 0
	}
	for p.left > 0 {
		size, length := shortBulkLine(data[p.pos:])
		pos := p.pos + length
		if length == 0 {
			size, pos, err = bulkLine(data, p.pos, p.scanned, lim)
		}
		if err != nil {
			return args, 0, err
		}
		if pos == 0 {
			p.scanned = max(len(data)-p.pos-1, 0)
			return args, 0, nil
		}
		if size > len(data)-pos-2 {
			p.open = span{pos, pos + size}
			return args, 0, nil
		}
		if !endsBulk(data, pos+size) {
			return args, 0, errBulkEnd
		}
		if len(p.spans) == cap(p.spans) { // append grows a long slice by only a quarter
			if len(p.spans) >= manySpans {
				p.spans = longSpans.Spare(p.spans, p.left)
			}
			p.spans = slices.Grow(p.spans, min(len(p.spans), p.left))
		}
		p.spans = append(p.spans, span{pos, pos + size})
		p.left--
		p.pos, p.scanned, p.open = pos+size+2, 0, span{}
	}
	args = slices.Grow(args, len(p.spans))
	for _, s := range p.spans {
		args = append(args, data[s.from:s.to:s.to])
	}
	if cap(p.spans) > manySpans {
		longSpans.Put(p.spans)
	}
	n = p.pos
	p.Reset()
	return args, n, nil
}

// countLine reads the "*N" line; from is where N begins. next is the position
// behind the line, 0 if it is not complete. Counts below 1 are an empty command.
func countLine(data []byte, from, scanned int, lim *Limits) (count, next int, err error) {
	// One digit is what nearly all commands have.
	if len(data) > from+2 && data[from+1] == '\r' && data[from]-'0' < 10 {
		return int(data[from] - '0'), from + 3, nil
	}
	line, next := lengthLine(data, from, scanned)
	if next == 0 {
		if len(data)-from > lim.MaxInline {
			return 0, 0, errCountTooBig
		}
		return 0, 0, nil
	}
	v, ok := ParseInt(line)
	switch {
	case !ok || v > maxArgs:
		return 0, 0, errCount
	case v > int64(lim.MaxArgs):
		return 0, 0, errAnonymousArgs
	}
	return int(max(v, 0)), next, nil
}

// shortBulkLine reads a "$N" line with one or two digits, and returns N and the length of the
// line. The length is 0 for any other input. It is small enough to be inlined.
func shortBulkLine(b []byte) (size, length int) {
	if len(b) > 4 && b[0] == '$' {
		d, e := b[1]-'0', b[2]-'0'
		if d < 10 && b[2] == '\r' {
			return int(d), 4
		}
		if d-1 < 9 && e < 10 && b[3] == '\r' {
			return int(d*10 + e), 5
		}
	}
	return
}

// bulkLine reads the "$N" line at pos. next is the position behind the line, 0
// if it is not complete.
func bulkLine(data []byte, pos, scanned int, lim *Limits) (size, next int, err error) {
	if pos >= len(data) {
		return 0, 0, nil
	}
	if size, length := shortBulkLine(data[pos:]); length > 0 {
		return size, pos + length, nil
	}
	line, next := lengthLine(data, pos, scanned)
	if next == 0 {
		if len(data)-pos > lim.MaxInline {
			return 0, 0, errBulkTooBig
		}
		return 0, 0, nil
	}
	if data[pos] != '$' {
		return 0, 0, ProtocolError(fmt.Sprintf("Protocol error: expected '$', got '%c'", data[pos]))
	}
	v, ok := ParseInt(line[1:])
	switch {
	case !ok || v < 0 || v > int64(lim.MaxBulk) && !lim.Anonymous:
		return 0, 0, errBulk
	case v > int64(lim.MaxBulk):
		return 0, 0, errAnonymousBulk
	}
	return int(v), next, nil
}

// lengthLine returns the text from pos to the next '\r' and the position two
// bytes further, 0 if that has not come. The first scanned bytes hold none.
func lengthLine(data []byte, pos, scanned int) (line []byte, next int) {
	from := pos + scanned
	if from > len(data) {
		return nil, 0
	}
	i := bytes.IndexByte(data[from:], '\r')
	if i < 0 || from+i+1 >= len(data) {
		return nil, 0
	}
	return data[pos : from+i], from + i + 2
}

// inline parses a line of words.
func (p *Parser) inline(data []byte, args [][]byte, lim *Limits) (out [][]byte, n int, err error) {
	i := bytes.IndexByte(data[p.scanned:], '\n')
	if i < 0 {
		if len(data) > lim.MaxInline {
			return args, 0, errInlineTooBig
		}
		p.scanned = len(data)
		return args, 0, nil
	}
	end := p.scanned + i
	p.Reset()
	line := data[:end]
	if end > 0 && line[end-1] == '\r' {
		line = line[:end-1]
	}
	if bytes.IndexByte(line, 0) >= 0 { // the rest of the line would be dropped
		return args, 0, errInlineNUL
	}
	out, ok := SplitWords(line, args)
	if !ok {
		return args, 0, errQuotes
	}
	return out, end + 1, nil
}
