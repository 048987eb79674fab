package datasync

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/observe/health"
	"clusternode/resp"
	"clusternode/slots"
)

// A sync that is killed leaves its shifted TTLs on the target. This file finds them for `cluster check`, in a sample.

const (
	// suspiciousAverage is the avg_ttl from which a database is sampled. One shifted TTL in 1,000 exceeds it.
	suspiciousAverage = 365 * 24 * time.Hour
	// sampledTTLs ends the sample of a database.
	sampledTTLs = 100
	// sampledFields is the number of fields that are examined in a hash.
	sampledFields = "8"
)

var (
	keySample = ttlSample{pages: 50, read: readKeyTTLs}
	// hashSample is small, because clusternode does not tell which databases have hash field TTLs, and there may be
	// thousands of tenants. Its COUNT overrides that of scanAll.
	hashSample = ttlSample{scanOptions: []string{"TYPE", "hash", "COUNT", "64"}, pages: 1, read: readFieldTTLs}
)

// clientName names the connections of a sync into a tenant, or into the other databases.
func clientName(t slots.Tenant) string { return fmt.Sprintf("clusternode-sync-%d", t) }

// ShiftedTTLs reports the tenants, and the other databases, that have shifted TTLs. While a sync is connected to them,
// that is only a warning.
func ShiftedTTLs(v *topology.View) (problems, warnings []topology.Problem) {
	primaries := v.Primaries()
	found := make([][]leftover, len(primaries))
	err := v.Each(primaries, func(n *topology.Node) (err error) {
		found[slices.Index(primaries, n)], err = findLeftovers(n)
		return err
	})
	if err != nil {
		first, _, _ := strings.Cut(err.Error(), "\n")
		text := "the TTLs could not be checked for those that a killed sync leaves: " + first
		warnings = append(warnings, topology.Problem{Kind: health.Unchecked, Text: text})
	}
	reported := map[slots.Tenant]bool{}
	for _, l := range slices.Concat(found...) {
		tenant := slots.TenantOf(l.db)
		if reported[tenant] {
			continue
		}
		reported[tenant] = true
		text := l.describe(v)
		clients, _ := l.node.Conn.Text("CLIENT", "LIST", "TYPE", "normal") // If it is refused, no sync is known.
		if strings.Contains(clients, " name="+clientName(tenant)+" ") {
			text += "A running sync will restore them when it ends."
			warnings = append(warnings, topology.Problem{Kind: health.ShiftedTTLs, Text: text})
			continue
		}
		text += "A sync was killed before it restored them, so the keys will not expire and may lack writes. " +
			"Do not use this data: run the same sync again with --replace."
		problems = append(problems, topology.Problem{Kind: health.ShiftedTTLs, Text: text})
	}
	return problems, warnings
}

// leftover is a key with a shifted TTL, of its own or of a hash field.
type leftover struct {
	node *topology.Node
	db   int
	key  string
}

func (l leftover) describe(v *topology.View) string {
	owner, db := "the cluster", l.db
	if tenant := slots.TenantOf(l.db); tenant != 0 {
		owner, db = "a tenant", l.db-tenant.DB(0)
		tenants, _ := v.TenantRefs() // The finding stands without the name.
		if at := slices.IndexFunc(tenants, func(t topology.TenantRef) bool { return t.Number == tenant }); at >= 0 {
			owner = "tenant " + tenants[at].Name
		}
	}
	return fmt.Sprintf("%s has TTLs that are about 1,100 years too long, such as in key %.100q of database %d on %s. ",
		owner, l.key, db, l.node.Addr)
}

// findLeftovers returns at most one key for each database.
func findLeftovers(n *topology.Node) (found []leftover, err error) {
	info, _ := n.Conn.Text("INFO", "keyspace") // Other findings cover a node that does not answer INFO.
	readsHashes := true
	for _, db := range databasesIn(info) {
		var keys []string
		average := client.InfoPart(client.InfoField(info, fmt.Sprint("db", db.index)), "avg_ttl")
		if db.expires > 0 && average > suspiciousAverage.Milliseconds() {
			if keys, err = keySample.shiftedKey(n, int(db.index)); err != nil {
				return found, err
			}
		}
		mayHaveFieldTTLs := db.fieldExpires > 0 || db.fieldExpires < 0 && slots.TenantOf(int(db.index)) != 0
		if len(keys) == 0 && mayHaveFieldTTLs && readsHashes {
			keys, err = hashSample.shiftedKey(n, int(db.index))
			readsHashes = err == nil // Nothing is suspicious, so a user without access to keys gets no warning.
		}
		if len(keys) > 0 {
			found = append(found, leftover{n, int(db.index), keys[0]})
		}
	}
	return found, nil
}

// ttlSample examines one kind of TTL in the first pages of SCAN.
type ttlSample struct {
	scanOptions []string
	pages       int
	// read returns a reply for each key: an expiration time, or an array of them.
	read func(c *client.Conn, keys []string) ([]resp.Value, error)
}

// shiftedKey returns the first key of a database with a shifted TTL, or none.
func (s ttlSample) shiftedKey(n *topology.Node, db int) (found []string, err error) {
	pages, seen := 0, 0
	examine := func(keys []string) error {
		replies, err := s.read(n.Conn, keys)
		if err != nil {
			return err
		}
		for i, reply := range replies {
			for _, at := range append(reply.Elems, reply) {
				if looksShifted(client.IntegerOf(at)) {
					found = keys[i : i+1]
					return errSampled
				}
				if client.IntegerOf(at) > 0 {
					seen++
				}
			}
		}
		if pages++; pages == s.pages || seen >= sampledTTLs {
			return errSampled
		}
		return nil
	}
	err = n.InDatabase(db, func() error {
		_, _ = n.Conn.Do("CLIENT", "NO-TOUCH", "ON") // Without it, the sample counts as an access for eviction.
		if err := scanAll(n.Conn, []string{"SCAN"}, s.scanOptions, examine); !errors.Is(err, errSampled) {
			return err
		}
		return nil
	})
	return found, err
}

// looksShifted reports whether an expiration time is an ordinary one plus the shift. Clients set other times in the
// shifted range, as when they pass milliseconds to EXPIRE.
func looksShifted(at int64) bool {
	original, shifted := OriginalExpiry(at)
	now, expires := time.Now(), time.UnixMilli(original)
	return shifted && expires.After(now.AddDate(-10, 0, 0)) && expires.Before(now.AddDate(100, 0, 0))
}

var errSampled = errors.New("the sample is complete")

func readFieldTTLs(c *client.Conn, keys []string) ([]resp.Value, error) {
	var reads [][]string
	for _, key := range keys {
		reads = append(reads, []string{"HRANDFIELD", key, sampledFields})
	}
	fields, err := readHashes(c, reads)
	if err != nil {
		return nil, err
	}
	for i, key := range keys {
		names := append(client.ElementTexts(fields[i]), "") // The command needs a field even if the key is gone.
		reads[i] = append([]string{"HPEXPIRETIME", key, "FIELDS", fmt.Sprint(len(names))}, names...)
	}
	return readHashes(c, reads)
}
