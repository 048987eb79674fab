package all_test

import (
	"hash/crc32"
	"strconv"
)

var timeSeriesSample = sample{
	create: func(k string) words {
		return words{"TS.CREATE", k, "CHUNK_SIZE", bySize(k, "4096", "48"), "DUPLICATE_POLICY", "SUM", "LABELS", "unit", "volt"}
	},
	add: func(k string, i int, s string) words {
		return words{"TS.ADD", k, strconv.Itoa(10 * i), strconv.Itoa(int(crc32.ChecksumIEEE([]byte(s))))}
	},
	edit: func(k string) []words {
		return []words{{"TS.ADD", k, "15", "0.1"}, {"TS.ADD", k, "20", "1"}, {"TS.DEL", k, "50", "900"}, {"TS.ALTER", k, "LABELS", "a", "b"}}
	},
	read:   func(k string) words { return words{"TS.RANGE", k, "-", "+", "COUNT", "10"} },
	memory: 4000,
}
