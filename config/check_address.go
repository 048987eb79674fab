package config

import "strings"

// announcedIP checks cluster-announce-ip; empty is unset. Like Redis it accepts
// hostnames, also with underscores. Redis 7.2 accepts any text, and then prints
// CLUSTER NODES lines that clients cannot parse.
func announcedIP(v Value) error {
	if v.str != "" && !announceable(strings.ReplaceAll(v.str, "_", "-")) {
		return wording("argument must be an IP address or a hostname, without brackets, zone or port")
	}
	return nil
}
