package monitor

import (
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// address is an IP address or a host name, with a port.
type address struct {
	host string
	port int
	ip   netip.Addr // invalid for a host name
}

func newAddress(host string, port int) address {
	ip, _ := netip.ParseAddr(host)
	return address{host, port, ip.Unmap()}
}

// hostName is the cached result of a DNS lookup. A failed lookup keeps the previous addresses.
type hostName struct {
	ips        []netip.Addr
	pending    bool
	answeredAt Millis
	usedAt     Millis
}

// How old a lookup may be before it is repeated in the background.
const (
	nameLifetime       Millis = 10_000
	nameLifetimeIfDown Millis = 250
)

// lookUp returns the cache entry of a host name and refreshes it if it is older than maxAge.
func (m *Machine) lookUp(host string, maxAge Millis) *hostName {
	key := strings.ToLower(host)
	name := m.names[key]
	if name == nil {
		name = &hostName{}
		m.names[key] = name
	}
	name.usedAt = m.now
	if m.resolveHostnames && !name.pending && (name.answeredAt == 0 || m.now-name.answeredAt >= maxAge) {
		name.pending = true
		m.ready.Resolve = append(m.ready.Resolve, key)
	}
	return name
}

// Unresolved starts the lookups of the configured host names and returns them. The driver may wait for
// the results before Start, so that the first replies contain IP addresses.
func (m *Machine) Unresolved() []string {
	for _, g := range m.groups {
		for in := range g.instances {
			m.ips(in.addr)
		}
	}
	names := m.ready.Resolve
	m.ready.Resolve = nil
	return names
}

// Resolved reports the result of a DNS lookup: the addresses, or why there are none.
func (m *Machine) Resolved(host string, ips []netip.Addr, problem string) {
	key := strings.ToLower(host)
	name := m.names[key]
	if name == nil {
		name = &hostName{usedAt: m.now}
		m.names[key] = name
	}
	name.pending, name.answeredAt = false, m.now
	if len(ips) == 0 {
		m.warnOnce("Failed to resolve hostname '%s': %s", host, problem)
		return
	}
	// The order is fixed, IPv4 first, so that round-robin DNS does not change the announced address.
	ips = slices.Clone(ips)
	for i := range ips {
		ips[i] = ips[i].Unmap()
	}
	slices.SortFunc(ips, netip.Addr.Compare)
	if !slices.Equal(ips, name.ips) {
		name.ips = ips
		m.touchAll()
	}
}

// forgetNames drops the names that no instance uses. Each step of a group looks up the names of its instances.
func (m *Machine) forgetNames() {
	maps.DeleteFunc(m.names, func(_ string, name *hostName) bool {
		return !name.pending && m.now-name.usedAt > warningPeriod+m.timers.ping
	})
}

// ips returns the known IP addresses of a.
func (m *Machine) ips(a address) []netip.Addr {
	if a.ip.IsValid() {
		return []netip.Addr{a.ip}
	}
	return m.lookUp(a.host, nameLifetime).ips
}

// comparable reports whether a can be compared with other addresses yet. Until the first lookup of a host name has
// ended, it could be an alias of any of them.
func (m *Machine) comparable(a address) bool {
	return a.ip.IsValid() || !m.resolveHostnames || m.lookUp(a.host, nameLifetime).answeredAt != 0
}

// usable reports whether an address that another server sent can be monitored now.
func (m *Machine) usable(a address) bool {
	if !a.ip.IsValid() && !m.resolveHostnames {
		m.warnOnce("Failed to resolve hostname '%s': set 'sentinel resolve-hostnames yes' to use host names", a.host)
		return false
	}
	return m.comparable(a)
}

// same reports whether two addresses belong to the same server.
func (m *Machine) same(a, b address) bool {
	switch {
	case a.port != b.port:
		return false
	case a.ip.IsValid() && b.ip.IsValid():
		return a.ip == b.ip
	case strings.EqualFold(a.host, b.host):
		return true
	}
	others := m.ips(b)
	return slices.ContainsFunc(m.ips(a), func(ip netip.Addr) bool { return slices.Contains(others, ip) })
}

// announced is the host that replies, events and REPLICAOF use for a.
func (m *Machine) announced(a address) string {
	if !m.announceHostnames {
		if ips := m.ips(a); len(ips) > 0 {
			return ips[0].String()
		}
	}
	return a.host
}

// hostPort formats a as "host:port".
func (m *Machine) hostPort(a address) string {
	host := m.announced(a)
	if strings.Contains(host, ":") {
		host = "[" + host + "]"
	}
	return host + ":" + strconv.Itoa(a.port)
}

// hostAndPort formats a as "host port".
func (m *Machine) hostAndPort(a address) string { return m.announced(a) + " " + strconv.Itoa(a.port) }

func parsePort(text string) (int, bool) {
	port, err := strconv.ParseUint(text, 10, 16)
	return int(port), err == nil
}

// isWord reports whether text from another server can be a host or an ID.
func isWord(text string) bool {
	return text != "" && len(text) <= 255 && !strings.ContainsFunc(text, func(r rune) bool { return r <= ' ' || r > '~' })
}

func formatInt[T ~int | ~int64](n T) string { return strconv.FormatInt(int64(n), 10) }

func formatUint(n uint64) string { return strconv.FormatUint(n, 10) }
