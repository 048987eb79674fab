package aof

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/require"
)

// cmd is a command in RESP.
func cmd(words ...string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "*%d\r\n", len(words))
	for _, w := range words {
		fmt.Fprintf(&b, "$%d\r\n%s\r\n", len(w), w)
	}
	return b.String()
}

// readAll returns the commands of a file, and the error at its end, nil for io.EOF.
func readAll(r *Reader) (string, error) {
	var out []byte
	for {
		before := len(out)
		var err error
		if out, err = r.Next(out); err != nil {
			if len(out) != before {
				return string(out), errors.New("an error together with commands")
			}
			if err == io.EOF {
				err = nil
			}
			return string(out), err
		}
	}
}

func fileOf(text string) *Reader {
	size := int64(len(text))
	return NewReader(strings.NewReader(text), 0, Tail{size, size})
}

func TestReader(t *testing.T) {
	big := cmd("SET", "big", strings.Repeat("x", 3*readAtLeast))
	commands := cmd("SELECT", "0") + cmd("SET", "a", "1") + big + cmd("MULTI") + cmd("SET", "b", "*#$\r\n") + cmd("EXEC") + cmd("SET", "", "")
	text := "#TS:12\r\n" + cmd("SELECT", "0") + "# a remark\n" + commands[len(cmd("SELECT", "0")):]
	for name, from := range map[string]io.Reader{"whole": strings.NewReader(text), "in bits": iotest.HalfReader(iotest.DataErrReader(strings.NewReader(text)))} {
		r := NewReader(from, 0, Tail{int64(len(text)), int64(len(text))})
		got, err := readAll(r)
		require.NoError(t, err, name)
		require.Equal(t, commands, got, name)
		require.EqualValues(t, len(text), r.Good())
		require.Empty(t, r.Place().ID)
	}
}

// A file that ends anywhere gives the commands before, and says what to keep.
func TestReaderTruncated(t *testing.T) {
	text := cmd("SET", "a", "1") + cmd("MULTI") + cmd("SET", "b", "2") + cmd("EXEC") + "#TS:1\r\n" + cmd("DEL", "a")
	ends := map[int]bool{0: true, len(cmd("SET", "a", "1")): true}
	exec := strings.Index(text, "#TS")
	ends[exec], ends[exec+len("#TS:1\r\n")], ends[len(text)] = true, true, true
	good := 0
	for n := 0; n <= len(text); n++ {
		r := fileOf(text[:n])
		_, err := readAll(r)
		if ends[n] {
			good = n
			require.NoError(t, err, n)
		} else {
			var d *Damage
			require.ErrorAs(t, err, &d)
			require.True(t, d.Truncated)
			require.EqualValues(t, good, d.Good)
		}
		require.EqualValues(t, good, r.Good())
	}
}

func TestReaderGarbage(t *testing.T) {
	fine := cmd("SET", "a", "1")
	for text, want := range map[string]string{
		"SET a 1\r\n":                       "at offset 27: expected a command, found 'S'",
		"*0\r\n":                            "at offset 27: empty command",
		"*-1\r\n":                           `at offset 27: invalid length "*-1\r\n"`,
		"*1\n$4\r\nPING\r\n":                `at offset 27: invalid length "*1\n"`,
		"*1\r\n:4\r\nPING\r\n":              "at offset 27: expected '$', found ':'",
		"*1\r\n$4\r\nPINGxx":                "at offset 27: argument is not terminated by CRLF",
		cmd("EXEC"):                         "at offset 27: EXEC without MULTI",
		cmd("multi") + cmd("MULTI"):         "at offset 42: nested MULTI",
		"#TS:x\r\n":                         "at offset 27: invalid timestamp annotation",
		"*1\r\n$" + strings.Repeat("9", 40): `at offset 27: invalid length "$9999999999999999999999999999999"`,
		"#" + strings.Repeat("x", 2000):     "at offset 27: unterminated annotation",
	} {
		r := fileOf(fine + text + fine)
		r.Times(func(int64) bool { return true })
		got, err := readAll(r)
		require.EqualError(t, err, want)
		require.True(t, strings.HasPrefix(got, fine))
		var d *Damage
		require.ErrorAs(t, err, &d)
		require.False(t, d.Truncated)
		require.EqualValues(t, len(fine), d.Good)
	}
}

// A disk that fails is not taken for a file that ends.
func TestReaderFails(t *testing.T) {
	broken := errors.New("the disk is broken")
	text := cmd("SET", "a", "1")
	for n := range len(text) + 1 {
		r := NewReader(io.MultiReader(strings.NewReader(text[:n]), iotest.ErrReader(broken)), 0, Tail{1000, 1000})
		_, err := readAll(r)
		require.ErrorIs(t, err, broken, n)
	}
}

func TestReaderTimes(t *testing.T) {
	first := "#TS:100\r\n" + cmd("SET", "a", "1")
	r := fileOf(first + "#TS:200\r\n" + cmd("SET", "a", "2"))
	r.Times(func(unix int64) bool { return unix < 200 })
	got, err := readAll(r)
	require.NoError(t, err)
	require.Equal(t, cmd("SET", "a", "1"), got)
	require.EqualValues(t, len(first), r.Good())
}

func TestReaderPlace(t *testing.T) {
	p := Place{ID: strings.Repeat("a1", 20), Offset: 77}
	one := cmd("SET", "a", "1")
	later := Place{ID: p.ID, Offset: 77 + int64(len(one))}
	for text, want := range map[string]Place{
		one:                               {Offset: int64(len(one))},
		one + string(appendPlace(nil, p)): p,
		string(appendPlace(nil, p)) + one: later,
		string(appendPlace(nil, p)) + one + "#TS:1\r\n" + cmd("MULTI") + one: later,
	} {
		r := fileOf(text)
		_, _ = readAll(r) // the last one is cut off within a transaction
		require.Equal(t, want, r.Place())
	}
}

func FuzzReader(f *testing.F) {
	f.Add([]byte(cmd("SET", "a", "1") + "#TS:1\r\n" + cmd("MULTI") + cmd("DEL", "a") + cmd("EXEC")))
	f.Fuzz(func(t *testing.T, text []byte) {
		r := fileOf(string(text))
		got, err := readAll(r)
		require.LessOrEqual(t, len(got), len(text))
		require.LessOrEqual(t, cap(r.buf), 2*len(text)+readAtLeast)
		good := r.Good()
		if err != nil {
			var d *Damage
			require.ErrorAs(t, err, &d)
			require.Equal(t, good, d.Good)
		}
		// What is said to be good is.
		_, err = readAll(fileOf(string(text[:good])))
		require.NoError(t, err)
		_ = tailOf(t, text, Seals{Secret: 7, From: int64(len(text) / 3)})
	})
}

// tailOf is ReadTail of a file with these bytes.
func tailOf(t testing.TB, text []byte, seals Seals) Tail {
	tail, err := ReadTail(bytes.NewReader(text), int64(len(text)), seals)
	require.NoError(t, err)
	require.LessOrEqual(t, tail.End, int64(len(text)))
	require.GreaterOrEqual(t, tail.End, int64(0))
	return tail
}
