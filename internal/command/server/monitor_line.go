package server

import (
	"strconv"
	"time"

	"clusternode/config"
)

// MonitorLine formats a command as MONITOR sends it:
//
//	+1700000000.123456 [0 127.0.0.1:50000] "SET" "k" "v"
func MonitorLine(now time.Time, db int, client string, args [][]byte) []byte {
	size := 64
	for _, a := range args {
		size += len(a) + 3
	}
	b := make([]byte, 0, size)
	b = append(b, '+')
	b = strconv.AppendInt(b, now.Unix(), 10)
	micros := int64(now.Nanosecond() / 1000)
	b = append(b, '.')
	b = append(b, strconv.FormatInt(1_000_000+micros, 10)[1:]...)
	b = append(b, " ["...)
	b = strconv.AppendInt(b, int64(db), 10)
	b = append(b, ' ')
	b = append(b, client...)
	b = append(b, ']')
	for _, a := range args {
		b = append(b, ' ')
		b = config.AppendQuoted(b, a)
	}
	return append(b, "\r\n"...)
}
