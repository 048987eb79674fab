package verify

import (
	"bufio"
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/resp"
)

// Whatever a client requests, the stream gets one PING that a replica accepts.
func FuzzMessage(f *testing.F) {
	for _, seed := range []string{`{"id":1,"list":[0,65535]}`, `{"list":[65536]}`, `{"end":"\r\n"}`, `null`, `[`} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		request, valid := parse(text)
		if !valid {
			return
		}
		sent := message{Request: request.Request}
		v, err := resp.ReadValue(bufio.NewReader(bytes.NewReader(sent.command())), resp.DefaultReplyLimits)
		require.NoError(t, err)
		require.Equal(t, "PING", v.Elems[0].Str)
		received, valid := parse(bytes.TrimPrefix([]byte(v.Elems[1].Str), messagePrefix))
		require.True(t, valid)
		require.Equal(t, sent.command(), received.command())
	})
}
