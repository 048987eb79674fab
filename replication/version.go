package replication

import (
	"strconv"
	"strings"

	"clusternode/resp"
)

// A Valkey replica sends REPLCONF version, and its primary chooses the RDB version by that. For a
// replica that does not, Valkey 9 writes version 11 and fails on the first hash field TTL. It then only closes the
// connection. So this server announces the newest format that it can parse, and names a type that it cannot load.
//
// This server sends the option too. It adds a capability, so that a primary of its own kind does
// not mistake it for Valkey, which cannot read the versions of Redis after 7.2.
const (
	announcedValkeyVersion = "9.2.0" // the first one that reads RDB version 81
	capaRedisRDB           = "redis-rdb"
)

// WantsValkeyRDB reports whether the replica is Valkey 9 or later, which reads hash field TTLs
// only in RDB version 80.
func (r *Replconf) WantsValkeyRDB() bool { return r.valkeyMajor >= 9 && !r.redisRDB }

// MayHaveExtendedStreams reports whether the replica is of this server's kind, or Redis 8.
// Redis does not announce its minor version.
func (r *Replconf) MayHaveExtendedStreams() bool { return r.redisRDB || r.rdbChannel }

// RefusedVersion reports whether the primary did not know REPLCONF version in the handshake. Valkey does, and so
// does every release of this server that has JSON.
func (w *Wire) RefusedVersion() bool { return w.refusedVersion }

// version parses MAJOR.MINOR.PATCH.
func (r *Replconf) version(value []byte) (errText string) {
	parts := strings.SplitN(string(value), ".", 3)
	valid, major := len(parts) == 3, 0
	for i, part := range parts {
		n, err := strconv.ParseUint(part, 10, 8)
		valid = valid && err == nil
		if i == 0 {
			major = int(n)
		}
	}
	if !valid {
		return "ERR Unrecognized version format: " + resp.Quoted(value)
	}
	r.valkeyMajor = major
	return ""
}
