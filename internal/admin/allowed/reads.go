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
	return Reads{Keys: !replies[0].IsError(), Dump: runs(replies[1]), MemoryUsage: runs(replies[2]),
		ExpireTime: runs(replies[3]), FieldTTLs: hasFieldTTLs(replies[4])}, nil
}

// ProbeFieldTTLs is [Reads.FieldTTLs] alone. The server must serve the key, or with asking import its slot.
func ProbeFieldTTLs(c *client.Conn, key string, asking bool) (bool, error) {
	var commands [][]string
	if asking {
		commands = append(commands, []string{"ASKING"})
	}
	replies, err := try(c, append(commands, []string{"HPEXPIRETIME", key, "FIELDS", "1", "f"})...)
	return err == nil && hasFieldTTLs(replies[len(commands)]), err
}

// hasFieldTTLs judges the reply to HPEXPIRETIME. A server that denies it must fail later, or the TTLs would be lost.
func hasFieldTTLs(v resp.Value) bool { return runs(v) || strings.HasPrefix(v.Str, "NOPERM") }

// runs reports whether a reply shows that the command works, perhaps only for other keys. A server checks the
// permission for the command before that for its keys.
func runs(v resp.Value) bool {
	return !v.IsError() || strings.HasPrefix(v.Str, "WRONGTYPE") || strings.HasPrefix(v.Str, "NOPERM") && strings.Contains(v.Str, "permissions to access")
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
