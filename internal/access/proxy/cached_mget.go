package proxy

import "clusternode/resp"

// To cache an MGET, rueidis sends a transaction with a PTTL for each key and then the MGET. That one transaction may
// span slots, and is split like MGET itself. A key that changes between its two reads is invalidated after the reply.

// continuesCachedMGet reports whether the open transaction still has that form with one more command.
func (t *transaction) continuesCachedMGet(c call) bool {
	if t.watching() || len(t.reads) != t.count {
		return false
	}
	return c.spec.Name == "pttl" || c.spec.Name == "mget" && t.count > 0
}

// execCachedMGet executes the commands one by one. It collects their replies, because messages may arrive meanwhile.
func (s *session) execCachedMGet(reads []call) error {
	client, replies := s.w, &resp.Writer{Proto: s.w.Proto}
	defer func() { s.w = client }()
	s.w = replies
	replies.Array(len(reads))
	for _, c := range reads {
		if err := s.executeKeyed(c, s.p.kinds[c.spec.ID()]); err != nil {
			return err
		}
	}
	err := s.drain()
	if err == nil {
		client.Raw(replies.Buf)
	}
	return err
}
