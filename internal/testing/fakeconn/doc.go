// Package fakeconn gives the unit tests of the engines in internal/admin a client connection without a server. The
// test sees each request as raw RESP and chooses the reply, so it can produce a reply that a real node gives only in a
// race, such as LOADING after a slot migration.
//
// The connection is a net.Pipe, and cannot be dialed again. A test of reconnections needs package testserver.
package fakeconn
