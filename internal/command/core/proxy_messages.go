package core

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
