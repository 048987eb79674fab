package managed

import (
	"context"
	"encoding/binary"
	"io"
	"net"
	"net/netip"
	"strings"
	"sync"

	"golang.org/x/net/dns/dnsmessage"
)

// DNS answers lookups from memory. The zero value knows no name. It is safe for concurrent use.
type DNS struct {
	mu      sync.Mutex
	records map[string][]netip.Addr
}

// Set gives a name IPv4 addresses. Each lookup gets the next one, as from a configuration endpoint.
func (d *DNS) Set(name string, addrs ...netip.Addr) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.records == nil {
		d.records = map[string][]netip.Addr{}
	}
	d.records[name] = addrs
}

// Resolver returns a resolver that asks d for the names that are not in the hosts file. It sends no packet.
func (d *DNS) Resolver() *net.Resolver {
	return &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		near, far := net.Pipe()
		go d.serve(far)
		return near, nil
	}}
}

// serve answers one query in the format of DNS over TCP.
func (d *DNS) serve(c net.Conn) {
	defer c.Close()
	var size uint16
	if binary.Read(c, binary.BigEndian, &size) != nil {
		return
	}
	query := make([]byte, size)
	var m dnsmessage.Message
	if _, err := io.ReadFull(c, query); err != nil || m.Unpack(query) != nil || len(m.Questions) != 1 {
		return
	}
	d.answer(&m)
	if reply, err := m.Pack(); err == nil {
		length := binary.BigEndian.AppendUint16(nil, uint16(len(reply)))
		_, _ = c.Write(append(length, reply...)) // The resolver may have given up.
	}
}

func (d *DNS) answer(m *dnsmessage.Message) {
	d.mu.Lock()
	defer d.mu.Unlock()
	question := m.Questions[0]
	name := strings.TrimSuffix(question.Name.String(), ".")
	m.Response, m.Authoritative = true, true
	switch addrs := d.records[name]; {
	case len(addrs) == 0:
		m.RCode = dnsmessage.RCodeNameError
	case question.Type == dnsmessage.TypeA:
		header := dnsmessage.ResourceHeader{Name: question.Name, Class: question.Class}
		m.Answers = []dnsmessage.Resource{{Header: header, Body: &dnsmessage.AResource{A: addrs[0].As4()}}}
		d.records[name] = append(addrs[1:len(addrs):len(addrs)], addrs[0])
	}
}
