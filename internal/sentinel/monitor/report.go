package monitor

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"clusternode/internal/indexstate"
)

// report is what a sentinel uses of a reply to INFO.
type report struct {
	runID                 string
	role                  role
	replID                string
	previousReplID        string
	primaryOffset         int64
	failoverState         string // empty if the server has no FAILOVER command
	replicas              []address
	acked                 []int64 // the offsets of those replicas
	hasKeys, loading, aof bool
	buffersOnDisk         bool // a replica has not caught up after a full resynchronization
	indexes               indexstate.State
	crash                 crashRecovery

	// Only replicas report these.
	source    address
	linkUp    bool
	linkDown  Millis // negative if the link was never up
	priority  int64
	offset    int64
	announced bool
}

// pausesWrites reports whether the server is running FAILOVER. It then refuses REPLICAOF.
func (r *report) pausesWrites() bool {
	return r.failoverState != "" && r.failoverState != "no-failover"
}

var defaultReport = report{priority: 100, announced: true}

// parseReport reads a reply to INFO. Unknown fields are ignored.
func parseReport(text string) (report, error) {
	r := defaultReport
	var roleName, sourceHost string
	var sourcePort int
	var linkDownSeconds int64
	for line := range strings.Lines(text) {
		name, value, _ := strings.Cut(strings.TrimRight(line, "\r\n"), ":")
		ok := true
		number := func(n *int64) {
			var err error
			*n, err = strconv.ParseInt(value, 10, 64)
			ok = err == nil
		}
		switch name {
		case "run_id":
			r.runID, ok = value, isWord(value)
		case "role":
			roleName = value
		case "master_replid":
			r.replID = value
		case "master_replid2":
			r.previousReplID = value
		case "master_repl_offset":
			number(&r.primaryOffset)
		case "master_failover_state":
			r.failoverState = value
		case "repl_disk_buffer_size":
			r.buffersOnDisk = value != "0"
		case indexstate.InfoField:
			r.indexes = indexstate.Parse(value)
		case "crash_recovery":
			r.crash.state = value
		case "crash_recovery_replica":
			r.crash.parseReplica(value)
		case "crash_recovery_replid":
			r.crash.replID = value
		case "crash_recovery_offset":
			number(&r.crash.offset)
		case "loading":
			r.loading = value == "1"
		case "aof_enabled":
			r.aof = value == "1"
		case "master_host":
			sourceHost = value
		case "master_port":
			sourcePort, ok = parsePort(value)
		case "master_link_status":
			r.linkUp = value == "up"
		case "master_link_down_since_seconds":
			number(&linkDownSeconds)
		case "slave_priority":
			number(&r.priority)
		case "slave_repl_offset":
			number(&r.offset)
		case "replica_announced":
			r.announced = value != "0"
		default:
			if isNumbered(name, "db") {
				r.hasKeys = r.hasKeys || !strings.HasPrefix(value, "keys=0,")
			} else if isNumbered(name, "slave") {
				// Tools that use PSYNC, such as redis-cli --rdb, have no port.
				if a, offset, valid := parseReplicaLine(value); valid && a.port != 0 {
					r.replicas = append(r.replicas, a)
					r.acked = append(r.acked, offset)
				}
			}
		}
		if !ok {
			return r, fmt.Errorf("invalid %s", name)
		}
	}
	r.linkDown = Millis(min(max(linkDownSeconds, -1), int64(maxMillis/1000))) * 1000
	switch roleName {
	case "master":
	case "slave":
		r.role, r.source = roleReplica, newAddress(sourceHost, sourcePort)
	default:
		return r, errors.New("no valid role")
	}
	return r, nil
}

// isNumbered reports whether name is prefix followed by a number.
func isNumbered(name, prefix string) bool {
	index, found := strings.CutPrefix(name, prefix)
	return found && index != "" && strings.Trim(index, "0123456789") == ""
}

// parseReplicaLine reads "ip=...,port=...,...".
func parseReplicaLine(value string) (a address, offset int64, ok bool) {
	var host, port string
	for field := range strings.SplitSeq(value, ",") {
		switch name, text, _ := strings.Cut(field, "="); name {
		case "ip":
			host = text
		case "port":
			port = text
		case "offset":
			offset, _ = strconv.ParseInt(text, 10, 64) // the address is useful without it
		}
	}
	n, ok := parsePort(port)
	return newAddress(host, n), offset, ok && isWord(host)
}
