package core

// Client is the state of one connection that commands see and change. Its
// executor (the loop that owns the connection) is the only one to touch it,
// others only under the gate.
type Client struct {
	ID      int64
	DB      int
	Proto   int // 2 or 3
	Owner   any // the connection, for the server
	Flags   ClientFlags
	Name    string
	LibName string
	LibVer  string
	User    string
	// Received is the value for the RESTORE that is being read; nil: it has its payload.
	Received *Received
	// Listener is the number of the cluster-listener that it came through, 0 for the others.
	Listener int
}

// ClientFlags are the modes of a connection.
type ClientFlags uint32

const (
	// ClientReadOnly: READONLY was sent; a replica may serve reads.
	ClientReadOnly ClientFlags = 1 << iota
	// ClientAsking: the next command may be served by an importing slot.
	ClientAsking
	// ClientNoTouch: reads leave LRU and LFU alone.
	ClientNoTouch
	// ClientNoEvict: exempt from maxmemory-clients.
	ClientNoEvict
	// ClientAuthenticated: may run commands other than AUTH and HELLO.
	ClientAuthenticated
	// ClientReplyOff, ClientReplySkip, ClientReplySkipNext: CLIENT REPLY.
	ClientReplyOff
	ClientReplySkip
	ClientReplySkipNext
	// ClientMulti: inside MULTI; ClientDirtyExec: a queued command failed.
	ClientMulti
	ClientDirtyExec
	// ClientCloseAfterReply: the connection ends once its replies are sent.
	ClientCloseAfterReply
	// ClientUnixSocket: came in over the unix socket.
	ClientUnixSocket
	// ClientInExec: a command runs as part of EXEC.
	ClientInExec
	// ClientPubSub: listens to channels; in RESP2 few commands are allowed then.
	ClientPubSub
	// ClientMonitor: sees every command, and may not use keys.
	ClientMonitor
	// ClientTracks: the keys that it reads are remembered (CLIENT TRACKING, not
	// in BCAST mode); ClientCaching: CLIENT CACHING holds for the next command.
	ClientTracks
	ClientCaching
	// ClientReplica: follows this node; it gets the stream of changes, and no replies.
	ClientReplica
	// ClientPrimary: what comes is the node's primary's: it is obeyed without
	// question, and gets no replies.
	ClientPrimary
	// ClientImports: sends the keys of slots that move here. What has expired is there
	// until the source deletes it.
	ClientImports
	// ClientInScript: a script or function calls the command. ClientInExec is set too.
	ClientInScript
	// ClientTLS: the connection uses TLS.
	ClientTLS
	// ClientRedirects: CLIENT CAPA redirect was sent; a replica outside cluster mode replies REDIRECT.
	ClientRedirects
	// ClientImportSource: CLIENT IMPORT-SOURCE is on; see import_mode.go.
	ClientImportSource
	// ClientProxied: carries the commands of a proxy client, to which the node looks standalone. It is never cleared.
	ClientProxied
	// ClientSkipping: a proxied connection has got a frame, and nothing is executed until the proxy resumes it.
	ClientSkipping
	// ClientRelayed: a proxied connection whose proxy merges the messages of several nodes, which 0.3.0 does not.
	ClientRelayed
	// ClientMirrors: a proxied connection's SUBSCRIBE and PSUBSCRIBE are for keyspace notifications only.
	ClientMirrors
	// ClientTenant: a proxied connection is logged in as a tenant. Its DB is always one of that tenant's.
	ClientTenant
	// ClientIPv6: the connection uses IPv6.
	ClientIPv6
	// ClientMigratedSlot: its last CLUSTER SETSLOT was an atomic migration, whose tool has yet to ask for the keys.
	ClientMigratedSlot
	// ClientImportWatch: it has sent CLIENT IMPORT-WATCH, so its writes are part of an import; see import_watch.go.
	ClientImportWatch
)

// Has reports whether any of the flags is set.
func (c *Client) Has(f ClientFlags) bool { return c.Flags&f != 0 }

// ShownClientID is the ID by which the client knows itself. A proxy client has one ID, but a connection on several nodes.
func ShownClientID(c *Client) int64 {
	if conn, ok := c.Owner.(interface{ ProxyClientID() int64 }); ok && conn.ProxyClientID() != 0 {
		return conn.ProxyClientID()
	}
	return c.ID
}
