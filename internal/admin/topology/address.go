package topology

import (
	"cmp"
	"net"
	"net/netip"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"sync"

	"clusternode/internal/netx/netaddr"
)

// DefaultPort is the port of an address that has none.
const DefaultPort = 6379

// Address is what a user gives a tool to name a node: HOST:PORT, PORT, HOST or a URL.
type Address struct {
	Host string
	Port int // 0 if it is not given

	// Only a URL has the other fields.
	URL, TLS       bool
	User, Password string
	Database       string // a number, or "" if it is not given
}

// HostPort returns the address to dial.
func (a Address) HostPort() string {
	return net.JoinHostPort(a.Host, strconv.Itoa(cmp.Or(a.Port, DefaultPort)))
}

// String leaves out what is not given, and everything that only a URL has.
func (a Address) String() string {
	if a.Port == 0 {
		return a.Host
	}
	return a.HostPort()
}

// schemes says which URLs use TLS.
var schemes = map[string]bool{"redis": false, "rediss": true, "valkey": false, "valkeys": true}

// IsNodeURL reports whether text has the scheme of a Redis or Valkey URL.
func IsNodeURL(text string) bool {
	scheme, _, isURL := strings.Cut(text, "://")
	_, known := schemes[strings.ToLower(scheme)]
	return isURL && known
}

// IsMistypedURL reports whether text starts with the scheme of a node's URL and a colon, but is neither a URL nor a host
// of that name with a port. Such text may contain a password.
func IsMistypedURL(text string) bool {
	scheme, rest, hasColon := strings.Cut(text, ":")
	_, known := schemes[strings.ToLower(scheme)]
	return hasColon && known && !IsNodeURL(text) && !isDigits(rest)
}

// loginSyntax shows no complete URL, because the login of a URL in an error is redacted.
const loginSyntax = "To include a login, use a redis:// URL, and put USER:PASSWORD and an @ before the host"

// ParseAddress reads an address. Its errors never repeat text that may contain a password.
func ParseAddress(text string) (Address, error) {
	if strings.Contains(text, "://") {
		return parseURL(text)
	}
	if isDigits(strings.TrimPrefix(text, "+")) {
		text = "127.0.0.1:" + text
	}
	if node, err := netaddr.ParseNode(text); err == nil && isHost(node.Host) {
		return Address{Host: node.Host, Port: node.Port}, nil
	}
	if host, ok := parseHost(text); ok {
		return Address{Host: host}, nil
	}
	if IsMistypedURL(text) {
		return Address{}, Usagef("the address is neither HOST:PORT nor a URL: a URL has two slashes after its scheme, as in redis://HOST:PORT")
	}
	if strings.ContainsAny(text, "@=") {
		return Address{}, Usagef("the address is not HOST:PORT. %s", loginSyntax)
	}
	return Address{}, Usagef("%.200q is not HOST:PORT, HOST, PORT or a redis:// URL", text)
}

// parseURL reads SCHEME://[[USER:]PASSWORD@]HOST[:PORT][/DATABASE]. As in redis-cli, a login without a colon is a
// password. Unlike package url, it accepts a password with reserved characters that are not percent-encoded.
func parseURL(text string) (Address, error) {
	if !IsNodeURL(text) {
		return Address{}, Usagef("the URL of a node must start with redis://, rediss://, valkey:// or valkeys://")
	}
	scheme, rest, _ := strings.Cut(text, "://")
	a := Address{URL: true, TLS: schemes[strings.ToLower(scheme)]}
	login, location := "", rest
	if at := strings.LastIndexByte(rest, '@'); at >= 0 {
		login, location = rest[:at], rest[at+1:]
	}
	user, password, hasUser := strings.Cut(login, ":")
	if !hasUser {
		user, password = "", login
	}
	var badUser, badPassword error
	a.User, badUser = url.PathUnescape(user)
	a.Password, badPassword = url.PathUnescape(password)
	if badUser != nil || badPassword != nil {
		return Address{}, Usagef("the login of the URL has invalid percent-encoding: write %% as %%25")
	}
	if strings.ContainsAny(location, "?#") || strings.Contains(login, "?") && strings.Contains(login, "=") {
		return Address{}, Usagef("the URL must not have a query or a fragment: use options such as --cacert instead, and percent-encode the password")
	}
	hostPort, database, _ := strings.Cut(location, "/")
	if database != "" {
		number, err := strconv.ParseUint(database, 10, 30)
		if err != nil {
			return Address{}, Usagef("the path of the URL must be a database number")
		}
		a.Database = strconv.FormatUint(number, 10)
	}
	hostPort = strings.Replace(hostPort, "%25", "%", 1) // the zone of an IPv6 address
	if node, err := netaddr.ParseNode(hostPort); err == nil && isHost(node.Host) {
		a.Host, a.Port = node.Host, node.Port
		return a, nil
	}
	host, ok := parseHost(hostPort)
	if !ok {
		return Address{}, Usagef("the URL has no valid host and port: write redis://HOST:PORT. %s", loginSyntax)
	}
	a.Host = host
	return a, nil
}

var hostname = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^\w[\w.-]{0,252}$`) })

func isHost(text string) bool {
	_, err := netip.ParseAddr(text)
	return err == nil || hostname().MatchString(text)
}

// parseHost reads a host without a port.
func parseHost(text string) (host string, ok bool) {
	literal := text
	if strings.HasPrefix(text, "[") && strings.HasSuffix(text, "]") {
		literal = text[1 : len(text)-1]
	}
	if ip, err := netip.ParseAddr(literal); err == nil {
		return ip.String(), ip.Zone() == "" || hostname().MatchString(ip.Zone())
	}
	return text, hostname().MatchString(text) && !isDigits(strings.ReplaceAll(text, ".", ""))
}

func isDigits(text string) bool { return text != "" && strings.Trim(text, "0123456789") == "" }
