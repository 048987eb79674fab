package gossip

import (
	"maps"
	"sync"
	"time"

	"clusternode/internal/sys/chans"
)

// invitationTime is how long a node that has refused a CLUSTER MEET of this one may call back.
const invitationTime = time.Minute

// keyring has the node keys of the members, and of the nodes that this one was told to meet.
type keyring struct {
	changed chan struct{} // one token: members differs from the file, see store_keys.go

	mu sync.Mutex // no other lock is taken inside it
	// members has the zero key for a member that may run release 0.6.0. It lacks a new member until its first link.
	members map[string]nodeKey
	invited map[string]invitation
}

type invitation struct {
	key   nodeKey
	until time.Time
}

func newKeyring() *keyring {
	return &keyring{changed: make(chan struct{}, 1), members: map[string]nodeKey{}, invited: map[string]invitation{}}
}

// knows reports whether that key, or the lack of one, is expected of the node. A member that has run 0.6.0 so far may
// return with any.
func (r *keyring) knows(id string, key nodeKey) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	known, isMember := r.members[id]
	invited := r.invited[id]
	isInvited := invited.key == key && time.Now().Before(invited.until)
	return isMember && (known == key || known == nodeKey{}) || isInvited
}

// contradicts reports whether the node has shown another key before.
func (r *keyring) contradicts(id string, key nodeKey) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	known := r.members[id]
	return known != nodeKey{} && key != nodeKey{} && known != key
}

// learn records what a member has proved on an admitted link.
func (r *keyring) learn(id string, proved credentials) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.invited, id)
	before, known := r.members[id]
	if proved.secret { // such a handshake says nothing about keys
		return
	}
	r.members[id] = proved.key
	if !known || before != proved.key {
		chans.Notify(r.changed)
	}
}

// invite expects a call from the node with that key.
func (r *keyring) invite(id string, key nodeKey) {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := time.Now()
	maps.DeleteFunc(r.invited, func(_ string, i invitation) bool { return now.After(i.until) })
	r.invited[id] = invitation{key, now.Add(invitationTime)}
}

// keepOnly forgets the members that are not among the keys of addrs.
func (r *keyring) keepOnly(addrs map[string]string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for id, key := range r.members {
		if _, isMember := addrs[id]; isMember {
			continue
		}
		delete(r.members, id)
		if key != (nodeKey{}) {
			chans.Notify(r.changed)
		}
	}
}

// memberKeys returns a copy of members.
func (r *keyring) memberKeys() map[string]nodeKey {
	r.mu.Lock()
	defer r.mu.Unlock()
	return maps.Clone(r.members)
}
