package allowed

import (
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/resp"
	"clusternode/slots"
)

// Reads says which of the commands that read a key a server answers.
type Reads struct {
	Keys        bool // TYPE, on a key outside any pattern of the application
	Dump        bool
	MemoryUsage bool
	ExpireTime  bool // PEXPIRETIME, since Redis 7.0
	FieldTTLs   bool // HPEXPIRETIME, since Redis 7.4
}

// ProbeReads tries the commands on a key in one of the server's slots. c must be in database 0.
func ProbeReads(c *client.Conn, owned *slots.Set) (r Reads, err error) {
	key := client.KeyIn(owned)
	replies, err := try(c, []string{"TYPE", key}, []string{"DUMP", key}, []string{"MEMORY", "USAGE", key},
		[]string{"PEXPIRETIME", key}, []string{"HPEXPIRETIME", key, "FIELDS", "1", "f"})
	if err != nil {
		return r, err
	}
	if replies[0].IsError() {
		return r, nil
	}
	// A server that has field TTLs and denies the command must fail later, or they would be lost.
	fieldTTLs := !replies[4].IsError() || strings.HasPrefix(replies[4].Str, "NOPERM") || strings.HasPrefix(replies[4].Str, "WRONGTYPE")
	return Reads{Keys: true, Dump: !replies[1].IsError(), MemoryUsage: !replies[2].IsError(), ExpireTime: !replies[3].IsError(), FieldTTLs: fieldTTLs}, nil
}

// try returns the replies to commands. It fails on one that says nothing about the command.
func try(c *client.Conn, commands ...[]string) (replies []resp.Value, err error) {
	err = c.Retry(func() error {
		if replies, err = c.Exchange(client.Timeout, commands); err != nil {
			return err
		}
		for _, v := range replies {
			if v.IsError() && (client.IsTransientReply(v.Str) || client.IsTemporaryReply(v.Str) || strings.HasPrefix(v.Str, "NOAUTH")) {
				return c.Refused(v.Str)
			}
		}
		return nil
	})
	return replies, err
}
