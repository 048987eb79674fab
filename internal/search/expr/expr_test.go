package expr

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func evaluate(text string) (Value, error) {
	e, err := Compile(text, func(name string) (int, error) {
		if i := slices.Index([]string{"n", "s", "gone", "time"}, name); i >= 0 {
			return i, nil
		}
		return 0, errors.New("no property " + name)
	}, map[string]string{"p": "4"})
	if err != nil {
		return null, err
	}
	return e.Eval(context.Background(), []Value{Num(3), Str("Hello"), {}, Str("1517417144")})
}

var results = map[string]Value{
	`1+2*@n-1`:                       Num(6),
	`2^3^2 / 1e+2`:                   Num(5.12),
	`-@n % 2 + $p`:                   Num(3),
	`1 || 0 && 0`:                    Num(1),
	`!(@n >= '10') && @s < 'I'`:      Num(1),
	`@s == 1 || @gone < 1`:           Num(0),
	`@gone == NULL`:                  Num(1),
	`@gone + 1`:                      null,
	`0 && @s + 1`:                    Num(0),
	`case(exists(@gone), @s+1, 7)`:   Num(7),
	`floor(sqrt(abs(-10)))`:          Num(3),
	`to_str(1/3)`:                    Str("0.333333333333"),
	`to_str(1/0)`:                    Str("inf"),
	`substr(@s, -9, 2)`:              Str(""),
	`substr(@s, 1, -1)`:              Str("ello"),
	`to_str(log(0))`:                 Str("-inf"),
	`upper(substr(@s, -4, 2))`:       Str("EL"),
	`contains(@s, "l")`:              Num(2),
	`startswith('it\'s', "it'")`:     Num(1),
	`format("%s%% %s", @n, @gone)`:   Str("3% (null)"),
	`split(" a,,b ")`:                List([]Value{Str("a"), Str("b")}),
	`timefmt(@time)`:                 Str("2018-01-31T16:45:44Z"),
	`timefmt(month(@time), "%D %R")`: Str("01/01/18 00:00"),
	`parsetime("2018-01-31", "%F") == day(@time)`: Num(1),
	`dayofyear(@time) + monthofyear(@time)`:       Num(30),
	`geodistance("0,0", 0, 1)`:                    Num(111226.3),
}

func TestEval(t *testing.T) {
	for text, want := range results {
		got, err := evaluate(text)
		require.NoError(t, err, text)
		assert.Equal(t, want, got, text)
	}
}

func TestErrors(t *testing.T) {
	for text, want := range map[string]string{
		`1 +`:          "Syntax error at offset 3",
		`1 2`:          "offset 2",
		`1+'a`:         "offset 2",
		`@x`:           "no property x",
		`nope(1)`:      "Unknown function name 'nope'",
		`abs(1, 2)`:    "expects 1 arguments, but got 2",
		`@s * 2`:       "Could not convert value to a number: 'Hello'",
		`format("%s")`: "not enough arguments",

		strings.Repeat("(", 1e5):  "levels deep",
		strings.Repeat("1+", 1e5): "operands",
	} {
		_, err := evaluate(text)
		assert.ErrorContains(t, err, want, clip(text))
	}
}

func FuzzEval(f *testing.F) {
	for text := range results {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		v, err := evaluate(text)
		if err == nil {
			again, _ := evaluate(text)
			require.Zero(t, Compare(v, again))
		}
	})
}
