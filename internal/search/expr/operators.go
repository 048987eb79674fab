package expr

import (
	"context"
	"fmt"
	"math"
	"strings"
)

type precedence int

const (
	disjunction precedence = iota
	conjunction
	equality
	ordering
	sum
	product
	power
)

type operator struct {
	token      string
	precedence precedence
	combine    func(left, right evaluator) evaluator
}

// operators lists a token before any that is a prefix of it.
var operators = []operator{
	{"||", disjunction, logical(true)},
	{"&&", conjunction, logical(false)},
	{"==", equality, binary(equal)},
	{"!=", equality, func(left, right evaluator) evaluator { return not(binary(equal)(left, right)) }},
	{"<=", ordering, comparison(func(order int) bool { return order <= 0 })},
	{">=", ordering, comparison(func(order int) bool { return order >= 0 })},
	{"<", ordering, comparison(func(order int) bool { return order < 0 })},
	{">", ordering, comparison(func(order int) bool { return order > 0 })},
	{"+", sum, arithmetic(func(x, y float64) float64 { return x + y })},
	{"-", sum, arithmetic(func(x, y float64) float64 { return x - y })},
	{"*", product, arithmetic(func(x, y float64) float64 { return x * y })},
	{"/", product, arithmetic(func(x, y float64) float64 { return x / y })},
	{"%", product, arithmetic(math.Mod)},
	{"^", power, arithmetic(math.Pow)},
}

func operatorAt(text string) *operator {
	for i := range operators {
		if strings.HasPrefix(text, operators[i].token) {
			return &operators[i]
		}
	}
	return nil
}

func not(operand evaluator) evaluator {
	return func(ctx context.Context, row []Value) (Value, error) {
		v, err := operand(ctx, row)
		return boolean(!v.True()), err
	}
}

// logical skips the right operand if the truth of the left one is decisive.
func logical(decisive bool) func(left, right evaluator) evaluator {
	return func(left, right evaluator) evaluator {
		return func(ctx context.Context, row []Value) (Value, error) {
			v, err := left(ctx, row)
			if err == nil && v.True() != decisive {
				v, err = right(ctx, row)
			}
			return boolean(v.True()), err
		}
	}
}

func binary(apply func(a, b Value) (Value, error)) func(left, right evaluator) evaluator {
	return func(left, right evaluator) evaluator {
		return func(ctx context.Context, row []Value) (Value, error) {
			a, err := left(ctx, row)
			if err != nil {
				return null, err
			}
			if err := ctx.Err(); err != nil {
				return null, err
			}
			b, err := right(ctx, row)
			if err != nil {
				return null, err
			}
			return apply(a, b)
		}
	}
}

func numbers(a, b Value) (x, y float64, err error) {
	x, ok := a.Float()
	if !ok {
		return 0, 0, notNumber(a)
	}
	if y, ok = b.Float(); !ok {
		return 0, 0, notNumber(b)
	}
	return x, y, nil
}

func notNumber(v Value) error {
	return fmt.Errorf("%s: '%s'", "Could not convert value to a number", clip(v.Text()))
}

// arithmetic gives null if an operand is absent.
func arithmetic(apply func(x, y float64) float64) func(left, right evaluator) evaluator {
	return binary(func(a, b Value) (Value, error) {
		if a.Absent() || b.Absent() {
			return null, nil
		}
		x, y, err := numbers(a, b)
		return Num(apply(x, y)), err
	})
}

// order compares two values, as numbers if one of them is a number.
func order(a, b Value) (int, error) {
	if a.Kind != Number && b.Kind != Number {
		return Compare(a, b), nil
	}
	x, y, err := numbers(a, b)
	return Compare(Num(x), Num(y)), err
}

func equal(a, b Value) (Value, error) {
	o, err := order(a, b)
	return boolean(err == nil && o == 0), nil
}

// strictEquality is == or !=, both of which are false for a missing operand unless the other is NULL.
func strictEquality(want bool) func(left, right evaluator) evaluator {
	return binary(func(a, b Value) (Value, error) {
		hasMissing, hasNull := a.Kind == Missing || b.Kind == Missing, a.Kind == Null || b.Kind == Null
		if hasMissing && !hasNull {
			return boolean(false), nil
		}
		same, err := equal(a, b)
		return boolean(same.True() == want), err
	})
}

// comparison is false if an operand is absent.
func comparison(holds func(order int) bool) func(left, right evaluator) evaluator {
	return binary(func(a, b Value) (Value, error) {
		if a.Absent() || b.Absent() {
			return boolean(false), nil
		}
		o, err := order(a, b)
		return boolean(holds(o)), err
	})
}
