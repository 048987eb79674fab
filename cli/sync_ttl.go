package cli

import (
	"errors"
	"slices"
	"strconv"

	"clusternode/internal/datasync"
	"clusternode/resp"
)

// restoreTTLs gives keys and hash fields the expiration times that they have on the source.
func restoreTTLs(c *conn, fieldsToo bool) error {
	return eachDatabase(c, func(db database) error {
		if db.expires > 0 {
			err := scanAll(c, []string{"SCAN"}, nil, func(keys []string) error { return restoreKeyTTLs(c, keys) })
			if err != nil {
				return err
			}
		}
		if !fieldsToo {
			return nil
		}
		return scanAll(c, []string{"SCAN"}, []string{"TYPE", "hash"}, func(keys []string) error { return restoreFieldTTLs(c, keys) })
	})
}

// originalExpiry takes a reply of PEXPIRETIME or an element of HPEXPIRETIME.
func originalExpiry(v resp.Value) (at string, shifted bool) {
	n, _ := strconv.ParseInt(v.Str, 10, 64) // an integer reply
	n, shifted = datasync.OriginalExpiry(n)
	return strconv.FormatInt(n, 10), shifted
}

func restoreKeyTTLs(c *conn, keys []string) error {
	var reads, writes [][]string
	for _, key := range keys {
		reads = append(reads, []string{"PEXPIRETIME", key})
	}
	times, err := c.all(reads...)
	if err != nil {
		return err
	}
	for i, v := range times {
		if at, shifted := originalExpiry(v); shifted {
			writes = append(writes, []string{"PEXPIREAT", keys[i], at})
		}
	}
	_, err = c.all(writes...)
	return err
}

// restoreFieldTTLs scans several hashes at a time, so that small ones do not cost round trips each.
func restoreFieldTTLs(c *conn, keys []string) error {
	const hashesAtOnce, fieldsAtOnce = 128, "128"
	var scans [][]string
	for len(keys)+len(scans) > 0 {
		for ; len(keys) > 0 && len(scans) < hashesAtOnce; keys = keys[1:] {
			scans = append(scans, []string{"HSCAN", keys[0], "0", "COUNT", fieldsAtOnce, "NOVALUES"})
		}
		pages, err := c.all(scans...)
		if err != nil {
			return err
		}
		var reads [][]string
		for i, page := range pages {
			if len(page.Elems) != 2 {
				return errors.New(c.addr + ": unexpected reply to HSCAN")
			}
			scans[i][2] = page.Elems[0].Str
			for _, field := range page.Elems[1].Elems {
				reads = append(reads, []string{"HPEXPIRETIME", scans[i][1], "FIELDS", "1", field.Str})
			}
		}
		scans = slices.DeleteFunc(scans, func(scan []string) bool { return scan[2] == "0" })
		times, err := c.all(reads...)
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
		if _, err := c.all(writes...); err != nil {
			return err
		}
	}
	return nil
}
