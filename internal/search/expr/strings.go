package expr

import (
	"errors"
	"fmt"
	"math"
	"strings"
)

// maxResult limits the bytes that a function takes or returns. Nested calls could otherwise
// multiply the size of a value without bound.
const maxResult = 16 << 20

var errTooLarge = fmt.Errorf("the value exceeds %d MiB", maxResult>>20)

// textual is a function of a string, which gives null if that is absent or an array.
func textual(least, most int, apply func(s string, rest []Value) (Value, error)) function {
	return plain(least, most, func(args []Value) (Value, error) {
		if args[0].Absent() || args[0].Kind == Array {
			return null, nil
		}
		return apply(args[0].Text(), args[1:])
	})
}

// changeCase gives null for any value but a string, as in Redis.
func changeCase(change func(string) string) function {
	return plain(1, 1, func(args []Value) (Value, error) {
		if args[0].Kind != String {
			return null, nil
		}
		return Str(change(args[0].Str)), nil
	})
}

func startsWith(s string, args []Value) (Value, error) {
	return boolean(strings.HasPrefix(s, args[0].Text())), nil
}

// contains counts occurrences. The empty string occurs before each byte and at the end.
func contains(s string, args []Value) (Value, error) {
	part := args[0].Text()
	if part == "" {
		return Num(float64(len(s) + 1)), nil
	}
	return Num(float64(strings.Count(s, part))), nil
}

// substring takes an offset and a count of bytes. A negative offset counts from the end. The
// count -1 means the rest, as Redis documents, and a lower one leaves out that many bytes at the end.
func substring(s string, args []Value) (Value, error) {
	offset, count, err := numbers(args[0], args[1])
	if err != nil || math.IsNaN(offset) || math.IsNaN(count) {
		return null, errors.New("the offset and the count must be numbers")
	}
	if offset < 0 {
		offset += float64(len(s))
	}
	if offset < 0 {
		return Str(""), nil
	}
	s = s[clamp(offset, len(s)):]
	if count == -1 {
		return Str(s), nil
	}
	if count < 0 {
		count += float64(len(s))
	}
	return Str(s[:clamp(count, len(s))]), nil
}

func clamp(x float64, most int) int { return int(max(0, min(x, float64(most)))) }

// split takes the characters that separate elements, and those to strip from them.
func split(s string, args []Value) (Value, error) {
	sets := [2]string{",", " "}
	for i, arg := range args {
		if sets[i] = arg.Text(); len(sets[i]) > maxFormat {
			return null, fmt.Errorf("a set of characters can have at most %d bytes", maxFormat)
		}
	}
	var elements []Value
	var size int64
	for part := range strings.FieldsFuncSeq(s, func(r rune) bool { return strings.ContainsRune(sets[0], r) }) {
		if element := Str(strings.Trim(part, sets[1])); element.Str != "" {
			elements = append(elements, element)
			size += element.Size()
		}
		if size > maxResult {
			return null, errTooLarge
		}
	}
	return List(elements), nil
}

func format(pattern string, args []Value) (Value, error) {
	var out strings.Builder
	for {
		before, after, found := strings.Cut(pattern, "%")
		out.WriteString(before)
		switch {
		case out.Len() > maxResult:
			return null, errTooLarge
		case !found:
			return Str(out.String()), nil
		case strings.HasPrefix(after, "%"):
			out.WriteByte('%')
		case !strings.HasPrefix(after, "s"):
			return null, errors.New("only %s and %% are supported")
		case len(args) == 0:
			return null, errors.New("not enough arguments")
		case args[0].Absent():
			out.WriteString("(null)")
			args = args[1:]
		default:
			out.WriteString(args[0].Text())
			args = args[1:]
		}
		pattern = after[1:]
	}
}
