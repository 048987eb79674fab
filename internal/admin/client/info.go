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

// KeyspaceInfo returns INFO, or one of its sections, with the lines of INFO keyspace. Some managed services omit those
// lines, so it asks them with DBSIZE. c must be in database 0.
func (c *Conn) KeyspaceInfo(section ...string) (string, error) {
	const mostDatabases = 1 << 16
	info, err := c.Text(append([]string{"INFO"}, section...)...)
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
		info += fmt.Sprintf("\r\ndb%d:keys=%d,expires=0\r\n", db, IntegerOf(size))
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
