package savings

import (
	"errors"
	"strings"

	"clusternode/internal/admin/client"
)

// Replies count toward a server's maxmemory, so a pipeline has about pipelineBytes, or one larger value.
const (
	pipelineBytes = 128 << 10
	pipelineKeys  = 64
)

// ErrWithheld means that the user may not read values.
var ErrWithheld = errors.New("the user may not run DUMP on all keys")

// Key is a key to read.
type Key struct {
	Name   string
	Memory int64 // by MEMORY USAGE
	HasTTL bool
}

// Dump reads keys of the selected database, and calls visit with the index and value of each until that returns false.
// It leaves out those that have been deleted, have migrated or cannot be decoded. Where the server allows
// CLIENT NO-TOUCH, no key's LRU or LFU data changes.
func Dump(c *client.Conn, l Limits, keys []Key, visit func(i int, v Value) bool) error {
	d := NewDecoder()
	defer d.Close()
	for first := 0; first < len(keys); {
		commands := [][]string{{"CLIENT", "NO-TOUCH", "ON"}} // in each pipeline, because c may have reconnected
		var bytes int64
		for _, key := range keys[first:min(first+pipelineKeys, len(keys))] {
			if bytes += key.Memory; bytes > pipelineBytes && len(commands) > 1 {
				break
			}
			commands = append(commands, []string{"DUMP", key.Name})
		}
		replies, err := c.Exchange(client.Timeout, commands)
		if err != nil {
			return err
		}
		for i, reply := range replies[1:] {
			switch {
			case reply.Null:
			case !reply.IsError():
				key := keys[first+i]
				v, err := d.Decode(l, len(key.Name), []byte(reply.Str), key.HasTTL)
				if err == nil && !visit(first+i, v) {
					return nil
				}
			case client.IsForbidden(reply.Str):
				return ErrWithheld
			case !strings.HasPrefix(reply.Str, "MOVED ") && !strings.HasPrefix(reply.Str, "ASK "):
				return c.Refused(reply.Str)
			}
		}
		first += len(replies) - 1
	}
	return nil
}
