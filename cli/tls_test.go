package cli

import (
	"context"
	"crypto/tls"
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/testing/testrun"
)

// TestPlainPort connects by TLS to ports that do not speak it: one answers, the other waits for more.
func TestPlainPort(t *testing.T) {
	testrun.Tier2(t)
	for _, answer := range []string{"-ERR unknown command\r\n", ""} {
		here, there := net.Pipe()
		go func() {
			_, _ = there.Read(make([]byte, 4096))
			_, _ = there.Write([]byte(answer))
		}()
		ctx, cancel := context.WithTimeout(context.Background(), 50*time.Millisecond)
		if answer != "" {
			ctx = context.Background()
		}
		_, err := client.StartTLS(ctx, here, "h:1", &tls.Config{})
		cancel()
		there.Close()
		require.EqualError(t, explain(err), "h:1 did not answer the TLS handshake: specify its tls-port, or omit --tls")
	}
}
