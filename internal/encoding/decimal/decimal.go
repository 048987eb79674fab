package decimal

import (
	"math"
	"math/bits"
)

// maxDigits is the most digits that always fit 64 bits.
const maxDigits = 19

var powersOf5 = func() (p [28]uint64) {
	p[0] = 1
	for i := 1; i < len(p); i++ {
		p[i] = 5 * p[i-1]
	}
	return p
}()

// Parse reads digits with an optional minus sign before them, point after the first, and exponent such as e+5. It
// reports false for anything else, for more than 19 digits, and unless the number has 0 to 27 decimals.
func Parse[T string | []byte](text T) (f float64, ok bool) {
	negative := len(text) > 0 && text[0] == '-'
	if negative {
		text = text[1:]
	}
	n, whole := readDigits(0, text)
	text, decimals := text[whole:], 0
	if len(text) > 0 && text[0] == '.' {
		n, decimals = readDigits(n, text[1:])
		text = text[1+decimals:]
	}
	if whole == 0 || whole+decimals > maxDigits {
		return 0, false
	}
	if len(text) > 0 {
		if len(text) < 3 || len(text) > 4 || text[0] != 'e' || text[1] != '+' && text[1] != '-' {
			return 0, false
		}
		exponent, digits := readDigits(0, text[2:])
		if text[1] == '+' {
			exponent = -exponent
		}
		if decimals += int(exponent); 2+digits < len(text) || uint(decimals) >= uint(len(powersOf5)) {
			return 0, false
		}
	}
	if f = quotient(n, decimals); negative {
		f = -f
	}
	return f, true
}

// readDigits appends the digits that text begins with to n, and counts them. n may overflow.
func readDigits[T string | []byte](n uint64, text T) (uint64, int) {
	i := 0
	for ; i < len(text) && text[i]-'0' <= 9; i++ {
		n = n*10 + uint64(text[i]-'0')
	}
	return n, i
}

// quotient is n / 10^decimals, correctly rounded.
func quotient(n uint64, decimals int) float64 {
	divisor := powersOf5[decimals]
	exponent := -decimals
	if n == 0 || n|divisor < 1<<53 { // both are exact doubles
		return float64(int64(n)) / float64(int64(divisor)) * powerOf2(exponent)
	}
	up, down := bits.LeadingZeros64(n), bits.LeadingZeros64(divisor)
	n, divisor = n<<up, divisor<<down
	q, rest := bits.Div64(n>>2, n<<62, divisor) // 62 or 63 bits
	if rest != 0 {
		q |= 1 // so that the conversion does not see a tie
	}
	return float64(int64(q)) * powerOf2(exponent-up+down-62)
}

func powerOf2(exponent int) float64 { return math.Float64frombits(uint64(1023+exponent) << 52) }
