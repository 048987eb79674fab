// Package listen opens the sockets that clients connect to, as the directives bind, port, tls-port,
// unixsocket and cluster-listener describe them, and replaces them after CONFIG SET. It accepts no
// connections: package server does that, on an event loop or on goroutines.
//
// The mutex of a Set guards its list of listeners. Only the callbacks of NewSet and Move run under
// it. The fields FD, Deaf and Troubled of a Listener belong to the event loop that accepts, so Move
// must run on that loop, or while it is stopped.
//
// Start with Set.Open in listen.go. move.go handles CONFIG SET, and BindAll opens further ports,
// such as metrics-port.
package listen
