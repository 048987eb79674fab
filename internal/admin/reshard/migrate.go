package reshard

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/resp"
)

// Migrate holds the arguments of a MIGRATE command, apart from its target and its keys.
type Migrate struct {
	Login   client.Credentials // for the target
	DB      int
	Timeout time.Duration
	Copy    bool
	Replace bool
}

// ReplyTimeout returns how long to wait for the reply to a MIGRATE with the given timeout. That timeout applies to each
// step of the transfer, and large keys need several.
func ReplyTimeout(timeout time.Duration) time.Duration { return client.Timeout + 10*timeout }

// Send runs the command on from. If the target has refused temporarily, client.IsTemporary is true for the error.
func (m Migrate) Send(from, to *topology.Node, keys []resp.Value) error {
	replies, err := from.Conn.Exchange(ReplyTimeout(m.Timeout), [][]string{m.args(from, to, keys)})
	if err != nil || !replies[0].IsError() {
		return err
	}
	reply, fromTarget := strings.CutPrefix(replies[0].Str, client.TargetReplied)
	if fromTarget && client.IsTemporaryReply(reply) {
		return fmt.Errorf("MIGRATE: %w", to.Conn.Refused(reply))
	}
	return migrateFailed(replies[0].Str)
}

// args returns the command that makes from send keys to the target.
func (m Migrate) args(from, to *topology.Node, keys []resp.Value) []string {
	host, port := to.MigrateAddress(from)
	args := []string{"MIGRATE", host, port, "", strconv.Itoa(m.DB), strconv.FormatInt(m.Timeout.Milliseconds(), 10)}
	if m.Copy {
		args = append(args, "COPY")
	}
	if m.Replace {
		args = append(args, "REPLACE")
	}
	switch {
	case m.Login.User != "":
		args = append(args, "AUTH2", m.Login.User, m.Login.Password)
	case m.Login.Password != "":
		args = append(args, "AUTH", m.Login.Password)
	}
	args = append(args, "KEYS")
	for _, k := range keys {
		args = append(args, k.Str)
	}
	return args
}

func migrateFailed(text string) error { return errors.New("MIGRATE: " + WithMigrateAdvice(text)) }

// WithMigrateAdvice appends the likely cause and its remedy to an error reply of MIGRATE or RESTORE.
func WithMigrateAdvice(text string) string {
	switch {
	case strings.Contains(text, "BUSYKEY"):
		text += "; the key already exists on the target: --replace overwrites it with the source's value"
	case strings.HasPrefix(text, "IOERR"):
		text += "; the source cannot reach the target's client port, or --timeout is too short for a large key; " +
			"a TLS port requires tls-cluster on the source"
	case strings.Contains(text, "DB index is out of range"), strings.Contains(text, "SELECT is not allowed"):
		text += "; the target lacks this database: restart it with the source's cluster-databases"
	case strings.Contains(text, "DUMP payload version"):
		text += "; the target cannot read the source's RDB version (see docs/data/migrating.md)"
	}
	return text
}
