// Package longdouble computes with the x87 extended floating-point format, which C calls long double on x86-64.
// Redis uses it for INCRBYFLOAT and HINCRBYFLOAT, so the same results need the same 64 bits of significand on
// every platform.
//
// longdouble.go has the arithmetic and the formatting, and parse.go reads what C's strtold reads.
package longdouble
