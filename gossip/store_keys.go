package gossip

import (
	"crypto/ecdh"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"time"

	"clusternode/cluster"
	"clusternode/internal/netx"
	"clusternode/internal/sys/chans"
	"clusternode/internal/vfs"
)

// nodes.conf.keys has a line "private HEX" with this node's key, and a line "ID HEX" for each entry of keyring.members.
// It is a file of its own, so that it survives a rollback. A node with cluster-secret learns no keys, and does not
// write it. If the file is lost, the node gets a new key, and its members admit it like a new node.

const (
	privateKeyName = "private"
	// keySavePause keeps a forming cluster from writing the file for each member. It also separates failed attempts.
	keySavePause = time.Second
)

func (s *store) keysPath() string { return s.path + ".keys" }

// loadKeys returns this node's key, and fills the keyring with the saved members.
func (s *store) loadKeys(saved *cluster.Saved, ring *keyring, log logger) *ecdh.PrivateKey {
	text, err := vfs.ReadFile(s.files, s.keysPath(), maxConf)
	var keys map[string]nodeKey
	if err == nil {
		keys, err = parseKeys(string(text))
	}
	if saved != nil {
		upgraded := errors.Is(err, fs.ErrNotExist) && saved.IsLegacy() // any member may still run 0.6.0
		for i := range saved.Nodes {
			id := saved.Nodes[i].ID
			if key, known := keys[id]; id != saved.Self && (known || upgraded) {
				ring.members[id] = key
			}
		}
	}
	private := keys[privateKeyName]
	if err != nil {
		rand.Read(private[:])
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		log.warnf("Cannot read %s: %v. This node gets a new key for the cluster bus.", s.keysPath(), err)
	}
	key, _ := ecdh.X25519().NewPrivateKey(private[:]) // fails only for another length
	return key
}

func parseKeys(text string) (map[string]nodeKey, error) {
	keys, number := map[string]nodeKey{}, 0
	for line := range strings.Lines(text) {
		number++
		name, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		key, err := hex.DecodeString(value)
		if err != nil || len(key) != len(nodeKey{}) {
			return nil, fmt.Errorf("line %d has no valid key", number)
		}
		keys[name] = nodeKey(key)
	}
	if keys[privateKeyName] == (nodeKey{}) {
		return nil, errors.New("the private key is missing")
	}
	return keys, nil
}

func formatKeys(private []byte, members map[string]nodeKey) []byte {
	text := fmt.Appendf(nil, "%s %x\n", privateKeyName, private)
	for _, id := range slices.Sorted(maps.Keys(members)) {
		text = fmt.Appendf(text, "%s %x\n", id, members[id])
	}
	return text
}

// saveKeys writes the file whenever the keyring has changed, until the mesh is closed.
func (s *store) saveKeys(m *mesh) {
	for {
		select {
		case <-m.keys.changed:
		case <-m.ctx.Done():
			if len(m.keys.changed) == 0 {
				return
			}
		}
		closing := m.ctx.Err() != nil
		err := replacePrivate(s.files, s.keysPath(), formatKeys(m.identity().key.Bytes(), m.keys.memberKeys()))
		if err != nil { // the writes of nodes.conf report a failing disk
			m.log.debugf("cluster bus: cannot write %s: %v", s.keysPath(), err)
			chans.Notify(m.keys.changed)
		}
		if closing {
			return
		}
		netx.Sleep(m.ctx.Done(), keySavePause)
	}
}
