package command

import "strings"

// A connection with ClientRelayed gets invalidations as pushes in either protocol. These are their beginnings, which
// an array of keys or ProxyAllKeys follows.
const (
	// ProxyInvalidation is for the keys that the client tracks. The proxy applies REDIRECT.
	ProxyInvalidation = ">2\r\n$10\r\ninvalidate\r\n"
	// ProxyRedirected is for the keys of another client, which redirects to this one.
	ProxyRedirected = ">2\r\n$10\r\nredirected\r\n"
)

// ProxyAllKeys invalidates all keys.
const ProxyAllKeys = "_\r\n"

// NamesKeyspaceEvents reports whether a channel or pattern is meant for keyspace notifications, and not for PUBLISH.
func NamesKeyspaceEvents(name string) bool {
	rest, ok := strings.CutPrefix(name, "__key")
	if !ok {
		return false
	}
	end := strings.IndexAny(rest, "@*?[")
	return end >= 0 && (strings.HasPrefix("space", rest[:end]) || strings.HasPrefix("event", rest[:end]))
}
