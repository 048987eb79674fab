package replication

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/command/errtext"
	"clusternode/internal/netx"
	"clusternode/internal/storage/compression"
)

// HandshakeOptions say who the replica is and what it wants.
type HandshakeOptions struct {
	User, Password string // no AUTH if the password is empty; no user: the default one
	Port           int    // where the replica listens, or says that it does
	IP             string // replica-announce-ip; empty: the primary takes the peer's
	Ask            Request
	Failover       bool // the primary becomes a replica, and asks the other to take over

	// NodeID is the cluster node ID that the primary must have; empty outside a cluster.
	NodeID string
	// Member names this run of the replica for synchronous replication; empty outside a cluster.
	Member string
	// ClusterDatabases is the replica's cluster-databases; 0 outside a cluster.
	ClusterDatabases int
	// PinnedFrom is the replica's cluster-pinned-from; 0 outside a cluster.
	PinnedFrom int
	// Compresses says that the replica has value-compression on.
	Compresses bool
	// LastWrite and Directed are as in Replconf.
	LastWrite *int64
	Directed  bool
}

// AnswerKind is how a primary answers a request for data.
type AnswerKind int

const (
	// AnswerFull: the payload of a full resynchronization follows.
	AnswerFull AnswerKind = iota
	// AnswerContinue: the stream follows from where the replica stands.
	AnswerContinue
	// AnswerSync: the primary does not know PSYNC and was sent SYNC: a payload
	// follows. It is without ID and offset, and expects no acknowledgements.
	AnswerSync
	// AnswerLater: not now; the caller drops the connection and tries again.
	AnswerLater
)

// Answer is what a primary answered.
type Answer struct {
	Kind   AnswerKind
	ID     string // Full: the history; Continue: its new name, or empty if it is as before
	Offset int64  // Full: the offset of the payload
	Text   string // Later: why
	Covers bool   // Full: the payload derives from every acknowledged write that the replica has
}

// coversWord follows FULLRESYNC for Answer.Covers.
const coversWord = "covers"

// AppendFullResync appends the reply that announces a full resynchronization.
func AppendFullResync(b []byte, id string, offset int64, covers bool) []byte {
	b = fmt.Appendf(b, "+FULLRESYNC %s %d", id, offset)
	if covers {
		b = append(b, " "+coversWord...)
	}
	return append(b, "\r\n"...)
}

// RefusedError says that the primary does not want the replica.
type RefusedError struct{ Text string }

func (e *RefusedError) Error() string { return e.Text }

// Handshake introduces the replica and asks for data. It tells log each step, and
// also what is wrong, in Redis' words: the error needs no further line. Any error
// ends the use of the connection.
func (w *Wire) Handshake(o HandshakeOptions, log func(Line)) (Answer, error) {
	h := handshake{w, log}
	if err := h.ping(); err != nil {
		return Answer{}, err
	}
	if err := h.introduce(&o); err != nil {
		return Answer{}, err
	}
	if o.NodeID != "" {
		if err := h.verifyNode(o.NodeID); err != nil {
			return Answer{}, err
		}
	}
	return h.psync(&o)
}

type handshake struct {
	*Wire
	log func(Line)
}

// fail logs a text and makes it an error.
func (h handshake) fail(format string, args ...any) error {
	l := warning(format, args...)
	h.log(l)
	return &RefusedError{l.Text}
}

func (h handshake) send(words ...string) error {
	if _, err := h.Write(netx.AppendCommand(nil, words...)); err != nil {
		h.log(warning("Sending command to master in replication handshake: %v", err))
		return err
	}
	return nil
}

// reply reads a line of the primary.
func (h handshake) reply() (string, error) {
	line, err := h.line()
	if err != nil {
		h.log(warning("Failed to read response from the server: %v", err))
		h.log(warning("Master did not respond to command during SYNC handshake"))
		return "", fmt.Errorf("no response in the handshake: %w", err)
	}
	return line, nil
}

// ping finds out whether there is a server at all. That it wants a password is a
// good sign.
func (h handshake) ping() error {
	if err := h.send("PING"); err != nil {
		return err
	}
	line, err := h.reply()
	if err != nil {
		return err
	}
	if !strings.HasPrefix(line, "+") && !strings.HasPrefix(line, "-NOAUTH") &&
		!strings.HasPrefix(line, "-NOPERM") && !strings.HasPrefix(line, "-ERR operation not permitted") {
		return h.fail("Error reply to PING from master: '%s'", line)
	}
	h.log(notice("Master replied to PING, replication can continue..."))
	return nil
}

// introduce sends who the replica is, in one go, and reads the answers. A primary
// that does not know an option is no obstacle.
func (h handshake) introduce(o *HandshakeOptions) error {
	var out []byte
	var steps []string
	login := netx.Login{User: o.User, Password: o.Password}
	for _, auth := range login.Commands() {
		out = netx.AppendCommand(out, auth...)
		steps = append(steps, "AUTH")
	}
	out = netx.AppendCommand(out, "REPLCONF", "listening-port", strconv.Itoa(o.Port))
	steps = append(steps, "listening-port")
	if o.IP != "" {
		out = netx.AppendCommand(out, "REPLCONF", "ip-address", o.IP)
		steps = append(steps, "ip-address")
	}
	out = netx.AppendCommand(out, "REPLCONF", "capa", "eof", "capa", "psync2")
	steps = append(steps, "capa")
	if o.ClusterDatabases > 0 {
		out = netx.AppendCommand(out, "REPLCONF", "capa", capaDatabases+strconv.Itoa(o.ClusterDatabases))
		steps = append(steps, "capa")
	}
	if o.PinnedFrom > 0 {
		out = netx.AppendCommand(out, "REPLCONF", "capa", capaPinned+strconv.Itoa(o.PinnedFrom))
		steps = append(steps, "capa")
	}
	if o.Compresses {
		out = netx.AppendCommand(out, "REPLCONF", "capa", compression.Capability)
		steps = append(steps, "capa")
	}
	if o.Member != "" && o.NodeID != "" {
		out = netx.AppendCommand(out, "REPLCONF", "capa", capaMember+o.Member+"@"+o.NodeID)
		steps = append(steps, "capa")
	}
	last := slices.Concat([]string{"REPLCONF", "capa", capaRedisRDB}, typeCapabilities())
	if o.LastWrite != nil {
		last = append(last, "capa", capaLastWrite+strconv.FormatInt(*o.LastWrite, 10))
	}
	if o.Directed {
		last = append(last, "capa", capaDirected)
	}
	out = netx.AppendCommand(out, append(last, "version", announcedValkeyVersion)...)
	steps = append(steps, "version")
	if _, err := h.Write(out); err != nil {
		h.log(warning("Sending command to master in replication handshake: %v", err))
		return err
	}
	for _, step := range steps {
		line, err := h.reply()
		switch {
		case err != nil:
			return err
		case !strings.HasPrefix(line, "-"):
		case o.Failover && strings.HasPrefix(line, "-NOAUTH"): // the target may close the connection before PSYNC
			return h.fail("The failover target needs masterauth (reply: %s)", line)
		case step == "version": // Redis does not have that option
			h.refusedVersion = strings.HasPrefix(line, "-ERR Unrecognized")
		case step == "AUTH":
			return h.fail("Unable to AUTH to MASTER: %s", line)
		default:
			h.log(notice("(Non critical) Master does not understand REPLCONF %s: %s", step, line))
		}
	}
	return nil
}

// psync asks for data.
func (h handshake) psync(o *HandshakeOptions) (Answer, error) {
	offset := strconv.FormatInt(o.Ask.Offset, 10)
	if o.Ask == AskAll {
		h.log(notice("Partial resynchronization not possible (no cached master)"))
	} else {
		h.log(notice("Trying a partial resynchronization (request %s:%s).", o.Ask.ID, offset))
	}
	words := []string{"PSYNC", o.Ask.ID, offset}
	if o.Failover {
		words = append(words, "FAILOVER")
	}
	line, err := h.request(words)
	// The writes of a new primary wait for this replica, and a new connection would add a TLS handshake to that.
	for pause := time.Millisecond; err == nil && line == "-"+errtext.Unconfirmed && pause <= maxPSYNCPause; {
		time.Sleep(pause)
		pause += time.Millisecond
		line, err = h.request(words)
	}
	if err != nil {
		return Answer{}, err
	}
	return h.understand(o, line)
}

// maxPSYNCPause ends the repetitions of PSYNC on one connection after about half a second.
const maxPSYNCPause = 30 * time.Millisecond

// request sends PSYNC, and returns the reply.
func (h handshake) request(words []string) (line string, err error) {
	if err := h.send(words...); err != nil {
		return "", err
	}
	for line == "" { // newlines say that the primary is busy and alive
		if line, err = h.line(); err != nil {
			h.log(warning("Master did not reply to PSYNC, will try later"))
			return "", fmt.Errorf("no reply to PSYNC: %w", err)
		}
	}
	return line, nil
}

// understand takes the reply to PSYNC apart.
func (h handshake) understand(o *HandshakeOptions, line string) (Answer, error) {
	switch {
	case strings.HasPrefix(line, "+FULLRESYNC"):
		line, covers := strings.CutSuffix(line, " "+coversWord)
		words := strings.Fields(line)
		if len(words) != 3 || !ValidID(words[1]) {
			return Answer{}, h.fail("Master replied with wrong +FULLRESYNC syntax.")
		}
		offset, err := strconv.ParseInt(words[2], 10, 64)
		if err != nil || offset < 0 {
			return Answer{}, h.fail("Master replied with wrong +FULLRESYNC syntax.")
		}
		h.log(notice("Full resync from master: %s:%d", words[1], offset))
		return Answer{Kind: AnswerFull, ID: words[1], Offset: offset, Covers: covers}, nil
	case strings.HasPrefix(line, "+CONTINUE"):
		return h.continues(o, line)
	case o.Failover:
		return Answer{}, h.fail("The failover target refused PSYNC (reply: %s)", line)
	case strings.HasPrefix(line, "-NOMASTERLINK"), strings.HasPrefix(line, "-LOADING"),
		strings.HasPrefix(line, "-BUSY"):
		h.log(notice("Master is currently unable to PSYNC but should be in the future: %s", line))
		return Answer{Kind: AnswerLater, Text: line}, nil
	case strings.HasPrefix(line, "-ERR"):
		h.log(notice("Master does not support PSYNC or is in error state (reply: %s)", line))
	default:
		h.log(warning("Unexpected reply to PSYNC from master: %s", line))
	}
	h.log(notice("Retrying with SYNC..."))
	if _, err := h.Write([]byte("SYNC\r\n")); err != nil {
		h.log(warning("I/O error writing to MASTER: %v", err))
		return Answer{}, err
	}
	return Answer{Kind: AnswerSync, Offset: -1}, nil
}

// continues understands +CONTINUE, behind which a new ID may stand.
func (h handshake) continues(o *HandshakeOptions, line string) (Answer, error) {
	if o.Ask == AskAll {
		return Answer{}, h.fail("Unexpected reply to PSYNC from master: %s", line)
	}
	h.log(notice("Successful partial resynchronization with master."))
	a := Answer{Kind: AnswerContinue, Offset: o.Ask.Offset - 1}
	if id := strings.TrimPrefix(strings.TrimPrefix(line, "+CONTINUE"), " "); ValidID(id) && id != o.Ask.ID {
		h.log(notice("Master replication ID changed to %s", id))
		a.ID = id
	}
	h.log(notice("MASTER <-> REPLICA sync: Master accepted a Partial Resynchronization."))
	return a, nil
}
