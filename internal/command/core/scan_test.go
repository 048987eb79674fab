package core

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/slots"
)

func TestPatternSlot(t *testing.T) {
	for _, c := range []struct {
		pattern, key string // key: any key of the slot; "" if there is no one slot
	}{
		{"*", ""}, {"a*", ""}, {"", ""}, {"plain", "plain"}, {"{tag}*", "tag"}, {"x{tag}?[a]", "tag"}, {"*{tag}", ""}, {"{t*g}", ""},
		{"{}*", ""}, {"a{}b", "a{}b"}, {"{a", "{a"}, {"{a}{b}*", "a"}, {"\\{a}", ""}, {"x?{tag}", ""}, {"{}{tag}*", ""},
	} {
		s, ok := PatternSlot([]byte(c.pattern))
		if c.pattern == "" {
			require.True(t, ok)
			require.Equal(t, slots.Of(nil), s)
			continue
		}
		require.Equal(t, c.key != "", ok, c.pattern)
		if ok {
			require.Equal(t, slots.Of([]byte(c.key)), s, c.pattern)
		}
	}
}

func TestParseCursor(t *testing.T) {
	for _, c := range []struct {
		text string
		want uint64
		ok   bool
	}{
		{"0", 0, true}, {"17", 17, true}, {"+5", 5, true}, {"-1", 1<<64 - 1, true}, {"", 0, true}, {"\x00", 0, true}, {"7\x00x", 7, true}, {"18446744073709551615", 1<<64 - 1, true},
		{"18446744073709551616", 0, false}, {" 5", 0, false}, {"5 ", 0, false}, {"-", 0, false}, {"+", 0, false}, {"--1", 0, false}, {"+-1", 0, false}, {"0x5", 0, false}, {"5_0", 0, false},
	} {
		n, ok := ParseCursor([]byte(c.text))
		require.Equal(t, c.ok, ok, c.text)
		if ok {
			require.Equal(t, c.want, n, c.text)
		}
	}
}
