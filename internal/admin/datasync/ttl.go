package datasync

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"sync"

	"clusternode/internal/admin/client"
	"clusternode/resp"
	"clusternode/slots"
)

// A target without import mode has shifted TTLs, which are restored while the source is paused. To keep the pause
// short, their keys are listed before it. The lists are only hints: if they yield fewer keys than INFO keyspace
// counts, the database is scanned.

// shiftedKeys lists the target's keys that have shifted TTLs. It is safe for concurrent use.
type shiftedKeys struct {
	pinning slots.Pinning // of the target; constant

	mu     sync.Mutex // guards what follows
	owners []primary  // nil: nothing is listed
	lists  map[shiftedListID]*KeyList
}

type shiftedListID struct {
	runID string
	db    int64
	kind  TTLKind
}

// reset empties the lists, and makes add list the keys of the given primaries.
func (s *shiftedKeys) reset(owners []primary) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, list := range s.lists {
		list.Close()
	}
	s.owners, s.lists = owners, map[shiftedListID]*KeyList{}
}

func (s *shiftedKeys) add(db int64, key []byte, kind TTLKind) {
	s.mu.Lock()
	defer s.mu.Unlock()
	slot := s.pinning.Of(int(db), key)
	for i := range s.owners {
		if !s.owners[i].slots.Has(slot) {
			continue
		}
		id := shiftedListID{s.owners[i].runID, db, kind}
		if s.lists[id] == nil {
			s.lists[id] = new(KeyList)
		}
		s.lists[id].Add(string(key))
	}
}

// list returns nil if there is no such list.
func (s *shiftedKeys) list(id shiftedListID) *KeyList {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.lists[id]
}

// ttlSearch finds one kind of shifted TTL in one database of a node.
type ttlSearch struct {
	db          database
	kind        TTLKind
	count       int64 // keys with this kind of TTL; -1 if unknown
	scanOptions []string
	// find calls found with the commands that restore the TTLs of some of the keys.
	find func(c *client.Conn, keys []string, found func(commands [][]string) error) error
}

// eachTTLSearch selects each database, and calls f for the kinds of TTLs that it may have.
func (t *syncTarget) eachTTLSearch(c *client.Conn, f func(ttlSearch) error) error {
	return eachDatabase(c, t.accepts.Layout.Databases.Source, func(db database) (err error) {
		if db.expires != 0 {
			err = f(ttlSearch{db, KeyTTL, db.expires, nil, findKeyTTLs})
		}
		if err == nil && db.fieldExpires != 0 && t.accepts.HasFieldTTLs() {
			err = f(ttlSearch{db, FieldTTL, db.fieldExpires, []string{"TYPE", "hash"}, findFieldTTLs})
		}
		return err
	})
}

// listShifted scans the target while the shards run. They add the keys that they give a TTL from now on.
func (t *syncTarget) listShifted(ctx context.Context) error {
	primaries, err := t.primaries(ctx)
	if err != nil {
		return err
	}
	t.shifted.reset(primaries)
	return t.eachOwner(ctx, primaries, func(c *client.Conn, _ *primary) error {
		return t.eachTTLSearch(c, func(s ttlSearch) error {
			return scanAll(c, []string{"SCAN"}, s.scanOptions, func(keys []string) error {
				return s.find(c, keys, func(commands [][]string) error {
					for i, command := range commands {
						if i == 0 || command[1] != commands[i-1][1] {
							t.shifted.add(s.db.index, []byte(command[1]), s.kind)
						}
					}
					return nil
				})
			})
		})
	})
}

// restoreTTLs gives keys and hash fields the expiration times that they have on the source.
func (t *syncTarget) restoreTTLs(c *client.Conn, p *primary) error {
	return t.eachTTLSearch(c, func(s ttlSearch) error {
		var restored int64 // A restored TTL is not found again, so no key is counted twice.
		restore := func(keys []string) error {
			changed := map[string]bool{}
			err := s.find(c, keys, func(commands [][]string) error {
				for _, command := range commands {
					changed[command[1]] = true
				}
				_, err := c.All(commands...)
				return err
			})
			restored += int64(len(changed))
			return err
		}
		if list := t.shifted.list(shiftedListID{p.runID, s.db.index, s.kind}); list != nil && list.Len() < 2*s.db.keys {
			if err := list.Pages(scanCount, restore); err != nil || restored == s.count {
				return err
			}
		}
		return scanAll(c, []string{"SCAN"}, s.scanOptions, restore)
	})
}

// originalExpiry takes a reply of PEXPIRETIME or an element of HPEXPIRETIME.
func originalExpiry(v resp.Value) (at string, shifted bool) {
	n, _ := strconv.ParseInt(v.Str, 10, 64) // an integer reply
	if n, shifted = OriginalExpiry(n); !shifted {
		return "", false
	}
	return strconv.FormatInt(n, 10), true
}

func readKeyTTLs(c *client.Conn, keys []string) ([]resp.Value, error) {
	var reads [][]string
	for _, key := range keys {
		reads = append(reads, []string{"PEXPIRETIME", key})
	}
	return c.All(reads...)
}

func findKeyTTLs(c *client.Conn, keys []string, found func([][]string) error) error {
	var writes [][]string
	times, err := readKeyTTLs(c, keys)
	if err != nil {
		return err
	}
	for i, v := range times {
		if at, shifted := originalExpiry(v); shifted {
			writes = append(writes, []string{"PEXPIREAT", keys[i], at})
		}
	}
	return found(writes)
}

// readHashes is c.all that lets WRONGTYPE replies through, because a listed key need not be a hash any more.
func readHashes(c *client.Conn, commands [][]string) ([]resp.Value, error) {
	replies, err := c.Exchange(client.Timeout, commands)
	for _, v := range replies {
		if v.IsError() && !strings.HasPrefix(v.Str, "WRONGTYPE") {
			return nil, c.Refused(v.Str)
		}
	}
	return replies, err
}

// findFieldTTLs scans several hashes at a time, so that small ones do not cost round trips each.
func findFieldTTLs(c *client.Conn, keys []string, found func([][]string) error) error {
	const hashesAtOnce, fieldsAtOnce = 128, "128"
	keys = slices.Compact(slices.Sorted(slices.Values(keys)))
	var scans [][]string
	for len(keys)+len(scans) > 0 {
		for ; len(keys) > 0 && len(scans) < hashesAtOnce; keys = keys[1:] {
			scans = append(scans, []string{"HSCAN", keys[0], "0", "COUNT", fieldsAtOnce, "NOVALUES"})
		}
		pages, err := readHashes(c, scans)
		if err != nil {
			return err
		}
		var reads [][]string
		for i, page := range pages {
			if page.IsError() {
				scans[i][2] = "0"
				continue
			}
			if len(page.Elems) != 2 {
				return errors.New(c.Addr + ": unexpected reply to HSCAN")
			}
			scans[i][2] = page.Elems[0].Str
			for _, field := range page.Elems[1].Elems {
				reads = append(reads, []string{"HPEXPIRETIME", scans[i][1], "FIELDS", "1", field.Str})
			}
		}
		scans = slices.DeleteFunc(scans, func(scan []string) bool { return scan[2] == "0" })
		times, err := readHashes(c, reads)
		if err != nil {
			return err
		}
		var writes [][]string
		for i, v := range times {
			for _, e := range v.Elems {
				if at, shifted := originalExpiry(e); shifted {
					writes = append(writes, []string{"HPEXPIREAT", reads[i][1], at, "FIELDS", "1", reads[i][4]})
				}
			}
		}
		if err := found(writes); err != nil {
			return err
		}
	}
	return nil
}
