package client

import (
	"fmt"
	"strconv"
	"strings"
)

// InfoField is a field of INFO, "" if it is not there.
func InfoField(info, name string) string {
	for line := range strings.Lines(info) {
		if value, ok := strings.CutPrefix(line, name+":"); ok {
			return strings.TrimSpace(value)
		}
	}
	return ""
}

// InfoNumber is a field that is a number, 0 if it is not there.
func InfoNumber(info, name string) int64 {
	n, _ := strconv.ParseInt(InfoField(info, name), 10, 64) // no number: not there
	return n
}

// A node's connection stays in database 0. Only inDatabase selects another one.

// ParseKeyspace returns the number of keys in each database that INFO lists, besides database 0.
func ParseKeyspace(info string) map[int]int {
	out := map[int]int{}
	for line := range strings.Lines(info) {
		var db, keys int
		if !strings.HasPrefix(line, "db") {
			continue
		}
		if _, err := fmt.Sscanf(line, "db%d:keys=%d", &db, &keys); err == nil && db > 0 && keys > 0 {
			out[db] = keys
		}
	}
	return out
}

// InfoPart is one number of an INFO value such as "keys=1,expires=0".
func InfoPart(value, name string) int64 {
	for part := range strings.SplitSeq(value, ",") {
		if key, number, _ := strings.Cut(part, "="); key == name {
			n, _ := strconv.ParseInt(number, 10, 64) // no number: not there
			return n
		}
	}
	return 0
}

// Info returns INFO. Managed services omit sections, so it takes redis_version, cluster_enabled and role from HELLO if
// they are missing.
func (c *Conn) Info() (string, error) {
	info, err := c.Text("INFO")
	complete := InfoField(info, "redis_version") != "" && InfoField(info, "cluster_enabled") != "" &&
		InfoField(info, "role") != ""
	if err != nil || complete {
		return info, err
	}
	more, err := c.HelloFields()
	return info + more, err // InfoField finds the first of two equal fields.
}

// HelloFields returns what HELLO tells as lines of INFO, or "" if it is refused.
func (c *Conn) HelloFields() (string, error) {
	hello, err := c.Do("HELLO")
	if reply := ErrorReply(err); reply != "" && !IsTemporaryReply(reply) {
		return "", nil
	} else if err != nil {
		return "", err
	}
	clustered := 0
	if FieldOf(hello, "mode") == "cluster" {
		clustered = 1
	}
	role := strings.Replace(FieldOf(hello, "role"), "replica", "slave", 1)
	return fmt.Sprintf("\r\nredis_version:%s\r\ncluster_enabled:%d\r\nrole:%s\r\n",
		FieldOf(hello, "version"), clustered, role), nil
}

// KeyspaceInfo returns Info, or one section of INFO, with the lines of INFO keyspace. Some managed services omit those
// lines, so it asks them with DBSIZE. The number of keys with a TTL is then -1. c must be in database 0.
func (c *Conn) KeyspaceInfo(section ...string) (info string, err error) {
	const mostDatabases = 1 << 16
	if len(section) == 0 {
		info, err = c.Info()
	} else {
		info, err = c.Text(append([]string{"INFO"}, section...)...)
	}
	if err != nil || strings.Contains(info, "# Keyspace") || InfoField(info, "db0") != "" {
		return info, err
	}
	// A service with one database may accept every SELECT, and ignore it.
	_, err = c.Do("SELECT", "-1")
	single, selected := err == nil, false
	for db := 0; db < mostDatabases; db++ {
		size, err := c.Do("DBSIZE")
		if err != nil {
			return "", err
		}
		info += fmt.Sprintf("\r\ndb%d:keys=%d,expires=-1\r\n", db, IntegerOf(size))
		if single {
			break
		}
		_, err = c.Do("SELECT", strconv.Itoa(db+1))
		if reply := ErrorReply(err); reply != "" && !IsTransientReply(reply) {
			break
		}
		if err != nil {
			return "", err
		}
		selected = true
	}
	if !selected {
		return info, nil
	}
	_, err = c.Do("SELECT", "0")
	return info, err
}
