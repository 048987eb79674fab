package health

import "time"

// expirationPatience lets a node work off many keys with the same deadline without a warning.
const expirationPatience = time.Minute

// Expiration describes a node's active expiration.
type Expiration struct {
	Behind time.Duration // for which it has not caught up
}

func (e Expiration) judge(l *findings) {
	if e.Behind >= expirationPatience {
		l.add(ExpirationBehind, "", "has been behind in removing expired keys for over a minute. They still use memory, and their "+
			"notifications are late. Give it more CPU, or spread the keys over more shards.")
	}
}
