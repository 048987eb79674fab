package resp

// PeekArgument returns the first argument after the command's name, if data starts with an array
// command that has one of less than 1,000 bytes. Otherwise it returns nil. It does not validate the
// command, so the result is only a hint.
func PeekArgument(data []byte) []byte {
	count, at := peekLength(data, 0, '*')
	if count < 2 {
		return nil
	}
	name, at := peekLength(data, at, '$')
	if name < 0 {
		return nil
	}
	n, at := peekLength(data, at+name+2, '$')
	if n < 0 || at+n > len(data) {
		return nil
	}
	return data[at : at+n]
}

// peekLength reads a line with a type byte and up to three digits. It returns the number, or -1, and
// the position of the next line.
func peekLength(data []byte, at int, kind byte) (n, next int) {
	if at >= len(data) || data[at] != kind {
		return -1, 0
	}
	for i := at + 1; i < min(at+5, len(data)); i++ {
		digit := data[i] - '0'
		if digit > 9 {
			return n, i + 2
		}
		n = n*10 + int(digit)
	}
	return -1, 0
}
