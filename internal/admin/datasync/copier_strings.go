package datasync

import "clusternode/internal/admin/client"

const (
	// smallString is the size up to which the compression of DUMP saves little.
	smallString = 2 << 10
	// keysPerMGET keeps a command short, and within the limits of proxies.
	keysPerMGET = 256
	// stringsRetry is how many batches are not tried with MGET after one that had few strings.
	stringsRetry = 16
)

// copyStrings copies those of some small keys that are strings, and returns the others in their order. One MGET costs the source a
// fraction of a DUMP for each key, and replies null for other types.
func (k *copier) copyStrings(keys []string) (others []string, err error) {
	if len(keys) == 0 {
		return nil, nil
	}
	if k.skipStrings > 0 {
		k.skipStrings--
		return keys, nil
	}
	runs := k.slotRuns(keys)
	for _, run := range runs {
		for _, key := range run {
			k.requestExpiry(key)
		}
		k.request(append([]string{"MGET"}, run...)...)
	}
	if err := k.send(); err != nil {
		return nil, err
	}
	for _, run := range runs {
		others, err = k.readStrings(run, others)
		if err != nil {
			return nil, err
		}
	}
	if len(keys) >= stringsRetry && len(others) > len(keys)/2 {
		k.skipStrings = max(k.skipStrings, stringsRetry)
	}
	return others, nil
}

// slotRuns divides keys into parts that one command may name.
func (k *copier) slotRuns(keys []string) (runs [][]string) {
	pinning, db := k.target.Layout.Source, int(k.db)
	for len(keys) > 0 {
		n, slot := 1, pinning.Of(db, []byte(keys[0]))
		for n < min(len(keys), keysPerMGET) && (k.source.Standalone || pinning.Of(db, []byte(keys[n])) == slot) {
			n++
		}
		runs, keys = append(runs, keys[:n]), keys[n:]
	}
	return runs
}

// readStrings reads the replies for one run, and appends the keys that it has not copied to others.
func (k *copier) readStrings(keys, others []string) ([]string, error) {
	const gone = -1
	var expiries [keysPerMGET]int64
	for i, key := range keys {
		at, exists, err := k.readExpiry()
		if err != nil {
			return nil, keyError([]byte(key), err)
		}
		expiries[i] = at
		if !exists {
			expiries[i] = gone
		}
	}
	head, err := k.element()
	if client.ErrorReply(err) != "" && !IsTransient(err) { // The source withholds MGET, or has hidden shards.
		k.skipStrings = 1 << 30
		return append(others, keys...), nil
	}
	if err != nil {
		return nil, err
	}
	if head.Type != '*' || head.N != int64(len(keys)) {
		return nil, k.unexpected("MGET")
	}
	var bytes int64
	for i, key := range keys {
		found, err := k.readBulk("MGET")
		bytes += k.value.size
		if err == nil && (!found || expiries[i] == gone) {
			others = append(others, key)
		} else if err == nil {
			k.key = append(k.key[:0], key...)
			err = k.sendSet(setExpiry{at: expiries[i]}, func(to encoder) error { return to.blob(&k.value) })
		}
		if err != nil {
			return nil, keyError([]byte(key), err)
		}
	}
	k.throttle.spend(0, bytes)
	return others, nil
}
