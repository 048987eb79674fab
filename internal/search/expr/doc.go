// Package expr evaluates the expressions of APPLY and FILTER in FT.AGGREGATE, and of FILTER in
// FT.CREATE.
//
// Compile turns the text into a tree of closures, in which each property is a column of a row. An
// Expr has no state, so several goroutines may evaluate it at once. value.go has the values and
// their order, compile.go the grammar, operators.go the operators, and functions.go the table of
// functions.
package expr
