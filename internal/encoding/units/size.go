package units

import (
	"fmt"
	"math/big"
	"math/bits"
	"regexp"
	"strings"
	"sync"
)

var size = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^(\d{1,40}(?:\.\d{1,20})?) ?([a-z]*)$`) })

// As in redis.conf, "g" is a power of 1000 and "gb" a power of 1024. "Gi" is how Kubernetes writes "GiB".
var sizeUnits = map[string]int64{
	"": 1, "b": 1,
	"k": 1e3, "kb": 1 << 10, "ki": 1 << 10, "kib": 1 << 10,
	"m": 1e6, "mb": 1 << 20, "mi": 1 << 20, "mib": 1 << 20,
	"g": 1e9, "gb": 1 << 30, "gi": 1 << 30, "gib": 1 << 30,
	"t": 1e12, "tb": 1 << 40, "ti": 1 << 40, "tib": 1 << 40,
}

// ParseSize reads a number of bytes, such as "256mb", "1.5gb" or "1GiB". It rounds up to a whole byte, because 0 often
// means no limit.
func ParseSize(text string) (int64, error) {
	m := size().FindStringSubmatch(strings.ToLower(text))
	if m == nil || sizeUnits[m[2]] == 0 {
		return 0, fmt.Errorf("%q must be a size such as 256mb, 1.5gb or 1GiB", text)
	}
	unit := sizeUnits[m[2]]
	exact, _ := new(big.Rat).SetString(m[1]) // The pattern admits only decimal numbers.
	if unit == 1 && !exact.IsInt() {
		return 0, fmt.Errorf("%q is not a whole number of bytes: add a unit, as in 1.5gb", text)
	}
	exact.Mul(exact, big.NewRat(unit, 1))
	bytes := new(big.Int).Quo(exact.Num(), exact.Denom())
	if !exact.IsInt() {
		bytes.Add(bytes, big.NewInt(1))
	}
	if !bytes.IsInt64() {
		return 0, fmt.Errorf("the size %q is too large", text)
	}
	return bytes.Int64(), nil
}

// FormatSize formats a number of bytes with a binary unit, such as "1.5 GiB".
func FormatSize(bytes int64) string {
	if bytes < 1<<10 {
		return fmt.Sprintf("%d B", bytes)
	}
	exponent := (bits.Len64(uint64(bytes)) - 1) / 10
	return fmt.Sprintf("%.1f %ciB", float64(bytes)/float64(int64(1)<<(10*exponent)), " KMGTPE"[exponent])
}
