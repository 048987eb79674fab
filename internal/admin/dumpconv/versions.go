package dumpconv

import (
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/rdb"
	"clusternode/resp"
	"clusternode/slots"
)

// Versions are the versions of payloads, see rdb.PayloadVersion, that nodes may take or not: those of Redis 7.0, 7.2, 7.4, 8.6, 8.8, and Valkey 9.
var Versions = []int{10, 11, 12, 13, 14, 80}

// Accepted asks the primary of some slots which versions of payloads it takes. It judges the version before the value, so a value that is none changes nothing.
func Accepted(c *client.Conn, owned *slots.Set) (versions []int, err error) {
	var commands [][]string
	for _, v := range Versions {
		commands = append(commands, []string{"RESTORE", client.KeyIn(owned), "0", string(rdb.NoValue(v)), "REPLACE"})
	}
	replies, err := c.Exchange(client.Timeout, commands)
	if err != nil {
		return nil, err
	}
	for i, v := range replies {
		switch {
		case strings.HasPrefix(v.Str, "ERR Bad data format"):
			versions = append(versions, Versions[i])
		case !IsVersionRefused(v):
			return nil, c.Refused(v.Str)
		}
	}
	return versions, nil
}

// IsVersionRefused reports whether a reply to RESTORE rejects the version of the payload.
func IsVersionRefused(v resp.Value) bool {
	return strings.HasPrefix(v.Str, "ERR DUMP payload version or checksum are wrong")
}
