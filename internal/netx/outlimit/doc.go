// Package outlimit decides how much output a client may get while a command is still producing it.
//
// One command can produce any amount of output, so the hard limit of client-output-buffer-limit and
// maxmemory-clients cannot wait for its end. The server drops output beyond a client's [Room], lets
// the command complete, and closes the connection.
//
// Start reading at outlimit.go.
package outlimit
