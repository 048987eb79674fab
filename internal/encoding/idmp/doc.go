// Package idmp computes the idempotent ID of XADD IDMPAUTO.
//
// Replicas, RDB files and DUMP payloads share these IDs with Redis, so Auto must
// give the same bytes. It was derived from the DUMP payloads of Redis 8.8, and
// its test has examples. The records that hold the IDs are in
// object/stream_idmp.go, and the commands in internal/command/stream/idmp.go.
package idmp
