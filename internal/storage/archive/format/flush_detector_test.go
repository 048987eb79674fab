package format

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func stream(commands string) (out []byte) {
	for command := range strings.SplitSeq(commands, ";") {
		words := strings.Split(command, " ")
		out = fmt.Appendf(out, "*%d\r\n", len(words))
		for _, word := range words {
			out = fmt.Appendf(out, "$%d\r\n%s\r\n", len(word), word)
		}
	}
	return out
}

func TestFlushDetector(t *testing.T) {
	for commands, clean := range map[string]bool{
		"MULTI;SET k ;DEL flushall;exec;PING": true,
		"SET k *1\r\n$8\r\nFLUSHALL\r\n":      true,
		"MULTI;SET k v;fLuShAlL;EXEC":         false,
		"FLUSHDB SLOTS 1 2;SET k v":           false,
		"SELECT 1;a-long-new-name;SET k v":    false,
		"x":                                   false,
		"renamed Async":                       false,
		"renamed sync":                        false,
	} {
		text := stream(commands)
		for size := 1; size <= len(text); size++ {
			var d, truncated FlushDetector
			for piece := range slices.Chunk(text, size) {
				d.Scan(piece)
			}
			require.Equal(t, clean, d.Clean(), "%q in pieces of %d", commands, size)
			truncated.Scan(text[:len(text)-1])
			require.False(t, truncated.Clean())
		}
	}
	for _, invalid := range []string{"FLUSHALL\r\n", "*-1\r\n", "*3\r\n$99999999999999999999\r\n"} {
		var d FlushDetector
		d.Scan([]byte(invalid))
		require.False(t, d.Clean(), invalid)
	}
}

func BenchmarkFlushDetector(b *testing.B) {
	const commands = 500
	text := bytes.Repeat(stream("SET key:00012345 "+strings.Repeat("v", 64)), commands)
	var d FlushDetector
	for b.Loop() {
		d.Scan(text)
	}
	b.ReportMetric(float64(b.Elapsed())/float64(b.N*commands), "ns/command")
}
