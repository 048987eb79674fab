package resp

// RequestSize is the length of a request in RESP.
func RequestSize(args [][]byte) int64 {
	n := len("*\r\n") + Digits(len(args))
	for _, a := range args {
		n += len("$\r\n\r\n") + Digits(len(a)) + len(a)
	}
	return int64(n)
}

// Digits is the length of a number that is not negative.
func Digits(n int) int {
	d := 1
	for ; n >= 10; n /= 10 {
		d++
	}
	return d
}
