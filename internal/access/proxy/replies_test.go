package proxy

import (
	"bufio"
	"bytes"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/command/core"
	"clusternode/resp"
)

// FuzzReplyReader requires that a reply ends where resp.ReadValue says, in whatever pieces it arrives.
func FuzzReplyReader(f *testing.F) {
	for _, reply := range []string{
		"+OK\r\n", "$-1\r\n", "$0\r\n\r\n", "$4\r\n@\r\n+\r\n", "*-1\r\n", "*2\r\n*0\r\n:1\r\n", "%1\r\n+a\r\n~1\r\n_\r\n",
		"|1\r\n+a\r\n#t\r\n,1.5\r\n", ">2\r\n=5\r\ntxt:a\r\n!1\r\ne\r\n", "*9999999999999\r\n", "\n",
	} {
		f.Add([]byte(reply+":7\r\n"), uint8(1))
		f.Add([]byte(reply), uint8(200))
	}
	f.Fuzz(func(t *testing.T, output []byte, size uint8) {
		var r replyReader
		var got []byte
		complete := false
		for piece := range slices.Chunk(output, int(size)+1) {
			r.compact()
			r.buf = append(r.buf, piece...)
			part, ends, err := r.next()
			if got, complete = append(got, part...), ends; ends || err != nil {
				break
			}
		}
		in := bytes.NewReader(output)
		reference := bufio.NewReader(in)
		if _, err := resp.ReadValue(reference, resp.ReplyLimits{MaxBulk: 1000, MaxElems: 1000, MaxDepth: 32}); err == nil && complete {
			require.Equal(t, output[:len(output)-in.Len()-reference.Buffered()], got)
		}
	})
}

func TestElements(t *testing.T) {
	require.Equal(t, [][]byte{[]byte("$2\r\n\r\n\r\n"), []byte("_\r\n"), []byte("*1\r\n:1\r\n")}, elementsOf([]byte("*3\r\n$2\r\n\r\n\r\n_\r\n*1\r\n:1\r\n")))
}

func TestTimeLeft(t *testing.T) {
	words := func(line string) [][]byte { return bytes.Fields([]byte(line)) }
	for line, want := range map[string]string{
		"blpop a 5":                   "blpop a 3.500",
		"blpop a 1":                   "blpop a 0.001",
		"blpop a 0":                   "blpop a 0",
		"blpop a nan":                 "blpop a nan",
		"blmpop 2 1 a left":           "blmpop 0.500 1 a left",
		"xread block 100 streams a $": "xread block 1 streams a $",
		"xreadgroup group block block count 1 BLOCK 2000 streams block >": "xreadgroup group block block count 1 BLOCK 500 streams block >",
	} {
		args := words(line)
		c := call{&core.Spec{Name: string(args[0])}, args, encode(args...)}
		require.Equal(t, string(encode(words(want)...)), string(withTimeLeft(c, 1500*time.Millisecond)))
	}
}
