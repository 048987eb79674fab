package assess

import (
	"bufio"
	"bytes"
	"errors"
	"slices"
	"strconv"
)

const (
	// maxArgument is the length to which the arguments in a line of MONITOR are shortened.
	maxArgument = 4 << 10
	// maxMonitorLine is the length at which a line is cut even so. Later keys are not seen.
	maxMonitorLine = 4 << 20
)

// readMonitorLine appends the next line to line, with shortened arguments. It also returns the original length.
func readMonitorLine(in *bufio.Reader, line []byte) (_ []byte, length int, err error) {
	var quoted, escaped, keep bool
	var hexDigits, argument int
	for {
		chunk, err := in.ReadSlice('\n')
		length += len(chunk)
		for _, c := range chunk {
			switch {
			case escaped:
				escaped = false
				if c == 'x' {
					hexDigits = 2
				}
			case hexDigits > 0:
				hexDigits--
			case c == '"' || !quoted:
				quoted = c == '"' && !quoted
				argument = 0
				keep = true
			default:
				escaped = c == '\\'
				argument++
				keep = argument <= maxArgument
			}
			if keep && len(line) < maxMonitorLine {
				line = append(line, c)
			}
		}
		if !errors.Is(err, bufio.ErrBufferFull) {
			return line, length, err
		}
	}
}

// parseMonitorLine reads a line such as `1700000000.000001 [0 127.0.0.1:5000] "get" "k"`. An argument that is cut off is left out.
func parseMonitorLine(line []byte) (sender string, args [][]byte) {
	head, rest, found := bytes.Cut(line, []byte(`] "`))
	words := bytes.Fields(head)
	if !found || len(words) < 3 {
		return "", nil
	}
	var arg []byte
	for i := 0; i < len(rest); i++ {
		switch c := rest[i]; {
		case c == '"':
			args = append(args, slices.Clip(arg))
			arg = arg[len(arg):]
			i += len(` "`)
		case c != '\\':
			arg = append(arg, c)
		default:
			escape := string(rest[i:min(i+len(`\x00`), len(rest))])
			value, _, tail, err := strconv.UnquoteChar(escape, '"')
			if err != nil {
				return string(words[2]), args
			}
			arg = append(arg, byte(value))
			i += len(escape) - len(tail) - 1
		}
	}
	return string(words[2]), args
}
