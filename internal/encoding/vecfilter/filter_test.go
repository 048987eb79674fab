package vecfilter

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

const attributes = `{"n":5,"s":"caf\u00e9 \"\ud83d\ude00\"","t":true,"nul":null,"a":[1,"x"],"o":{"k":"}"},"k\u0041":7,"a-b":"12"}`

func TestMatch(t *testing.T) {
	for want, expressions := range map[bool][]string{
		true: {".n == 5", ".n -1 == 4", "2**3**2 == 512", "1 or 1 and 0", "!!.n", ".t == true", ".nul == null", "1e-3 < 1", `"x" in .a`, `"1" in .a`,
			`.s == 'café "😀"'`, `"\"" in .s`, ".kA == 7", ".a-b in [12,]", `.n in ["5"]`, "-7 % 4 == -3", `"0x10" == 16`, "not (0)"},
		false: {".missing or 1", "!.o", ".nul == 0", "not 1 == 2", "3 > 2 > 1", ".n in []", "5 in .n", `""`, "0/0 == 0/0"},
	} {
		for _, text := range expressions {
			f, err := Compile([]byte(text))
			require.NoError(t, err, text)
			got, _ := f.Match([]byte(attributes), 1000)
			require.Equal(t, want, got, text)
		}
	}
}

func TestSyntaxErrors(t *testing.T) {
	for _, text := range []string{"", " ", "1 +", "(1", "1)", "()", "1 1", "-.n", `"abc`, `"abc\`, "[1 2]", "[[1]]", "[.n]", "1.2.3", "1e", "abc", "1 = 1", ".o.k"} {
		_, err := Compile([]byte(text))
		require.ErrorContains(t, err, "syntax error in FILTER expression near: ", text)
	}
}

func TestLimits(t *testing.T) {
	testrun.Tier2(t)
	deep, err := Compile([]byte(strings.Repeat("(", 100_000) + "1" + strings.Repeat(")", 100_000)))
	require.NoError(t, err)
	matches, _ := deep.Match([]byte("{}"), 1)
	require.True(t, matches)

	_, err = Compile([]byte("1" + strings.Repeat("+1", MaxTokens/2)))
	require.ErrorContains(t, err, "tokens")

	slow, err := Compile([]byte("1" + strings.Repeat(` or "b" in .s`, 1000)))
	require.NoError(t, err)
	matches, steps := slow.Match([]byte(`{"s":"`+strings.Repeat("a", 4000)+`"}`), 5000)
	require.False(t, matches)
	require.InDelta(t, 5500, steps, 500)
}

func FuzzFilter(f *testing.F) {
	f.Add(`not (.n ** 2 >= -1e3) || "x" in .a and .s in ['a\'', 1]`, attributes)
	f.Fuzz(func(t *testing.T, text, attributes string) {
		filter, err := Compile([]byte(text))
		if err != nil {
			return
		}
		first, _ := filter.Match([]byte(attributes), 1<<20)
		filter.Match([]byte(`{"n":1,"a":[],"s":""}`), 1<<20)
		second, _ := filter.Match([]byte(attributes), 1<<20)
		require.Equal(t, first, second)
	})
}
