package chaos

import (
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"

	"golang.org/x/net/dns/dnsmessage"
)

// resolver is a mock DNS server on the router. It has only A and AAAA records.
type resolver struct {
	conn    net.PacketConn
	conf    string       // a resolv.conf that names this server
	silent  atomic.Bool  // queries get no reply
	ignored atomic.Int64 // queries that got no reply

	mu      sync.Mutex
	records map[string][]netip.Addr // by name with a trailing dot
}

// startResolver serves DNS on an address of the router until the end of the test.
func (c *Cluster) startResolver(addr string) *resolver {
	c.t.Helper()
	r := &resolver{conf: filepath.Join(c.dir, "resolv-"+addr+".conf"), records: map[string][]netip.Addr{}}
	// These are the largest values that glibc accepts. An unanswered lookup then takes longer than Patience.
	c.must(os.WriteFile(r.conf, fmt.Appendf(nil, "nameserver %s\noptions timeout:30 attempts:5\n", addr), 0o644))
	c.must(restoreResolvConf())
	var err error
	r.conn, err = net.ListenPacket("udp", net.JoinHostPort(addr, "53"))
	c.must(err)
	c.t.Cleanup(func() { r.conn.Close() })
	go r.serve()
	return r
}

// restoreResolvConf provides a mount point if /etc/resolv.conf is a link into /run, as with systemd-resolved. The world has its own,
// empty /run.
func restoreResolvConf() error {
	target, _ := os.Readlink("/etc/resolv.conf") // empty for a regular file
	if !filepath.IsAbs(target) {
		target = filepath.Join("/etc", target)
	}
	if !strings.HasPrefix(target, "/run/") {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(target), 0o755); err != nil {
		return err
	}
	return os.WriteFile(target, nil, 0o644)
}

// inside is a command that becomes another one, in a mount namespace where /etc/resolv.conf names this server.
func (r *resolver) inside() []string {
	return []string{"unshare", "--mount", "sh", "-c", `mount --bind "$0" /etc/resolv.conf && exec "$@"`, r.conf}
}

func (r *resolver) set(name string, addrs ...string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.records[name+"."] = nil
	for _, addr := range addrs {
		r.records[name+"."] = append(r.records[name+"."], netip.MustParseAddr(addr))
	}
}

func (r *resolver) lookup(name string) []netip.Addr {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.records[name+"."]
}

func (r *resolver) serve() {
	buf := make([]byte, 1500)
	for {
		n, from, err := r.conn.ReadFrom(buf)
		if err != nil {
			return
		}
		var query dnsmessage.Message
		if r.silent.Load() || query.Unpack(buf[:n]) != nil || len(query.Questions) != 1 {
			r.ignored.Add(1)
			continue
		}
		if packet, err := r.answer(query.ID, query.Questions[0]).Pack(); err == nil {
			_, _ = r.conn.WriteTo(packet, from) // the client repeats a query whose reply is lost
		}
	}
}

func (r *resolver) answer(id uint16, q dnsmessage.Question) *dnsmessage.Message {
	r.mu.Lock()
	defer r.mu.Unlock()
	m := &dnsmessage.Message{
		Header:    dnsmessage.Header{ID: id, Response: true, Authoritative: true, RecursionAvailable: true},
		Questions: []dnsmessage.Question{q},
	}
	addrs, ok := r.records[q.Name.String()]
	if !ok {
		m.RCode = dnsmessage.RCodeNameError
	}
	for _, addr := range addrs {
		answer := dnsmessage.Resource{Header: dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class}}
		switch {
		case q.Type == dnsmessage.TypeA && addr.Is4():
			answer.Body = &dnsmessage.AResource{A: addr.As4()}
		case q.Type == dnsmessage.TypeAAAA && addr.Is6():
			answer.Body = &dnsmessage.AAAAResource{AAAA: addr.As16()}
		default:
			continue
		}
		m.Answers = append(m.Answers, answer)
	}
	return m
}
