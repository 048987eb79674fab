package fakeconn

import (
	"bufio"
	"net"
	"testing"

	"clusternode/internal/admin/client"
)

// New returns a connection to a fake node. answer gets the bytes of each write, and returns the replies in RESP.
func New(t *testing.T, answer func(request string) string) *client.Conn {
	nc, node := net.Pipe()
	t.Cleanup(func() { nc.Close() })
	go func() {
		defer node.Close()
		request := make([]byte, 1<<16)
		for {
			n, err := node.Read(request)
			if err == nil {
				_, err = node.Write([]byte(answer(string(request[:n]))))
			}
			if err != nil {
				return
			}
		}
	}()
	return &client.Conn{Addr: "fake", Socket: nc, In: bufio.NewReader(nc)}
}
