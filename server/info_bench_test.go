package server

import (
	"net/http/httptest"
	"testing"
	"time"

	"clusternode/internal/observe/info"
)

// BenchmarkInfo measures INFO and a scrape, without the network.
func BenchmarkInfo(b *testing.B) {
	n := startNode(b, false)
	c := n.dial()
	for _, cmd := range []string{"SET", "GET", "DEL", "INCR", "EXISTS"} {
		c.do(cmd, "a", "1")
	}
	sections := []string{"server", "clients", "memory", "stats", "replication", "cpu", "keyspace", "everything"}
	for _, section := range sections {
		b.Run(section, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				request := info.Request{Host: infoHost{&collector{s: n.s}}, Now: time.Now().UnixMilli()}
				n.s.info.AppendInfo(nil, request, section)
			}
		})
	}
	b.Run("page", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			req := httptest.NewRequest("GET", "/metrics", nil)
			req.RemoteAddr = "127.0.0.1:1"
			n.s.net.page.ServeHTTP(httptest.NewRecorder(), req)
		}
	})
}
