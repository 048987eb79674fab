package gossip

import (
	"crypto/ecdh"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/sha512"
	"errors"
	"io"
	"net"
	"slices"

	"github.com/gtank/ristretto255"
)

// Without cluster-secret, the handshake proves each side's node key, and finds out whether the sides share a password.
// A node asks for this with an X25519 key in a hello that lacks helloSecure. Release 0.6.0 sends zeros there and
// ignores the field, so its handshake stays as it is. These messages surround the confirmations:
//
//	after the server hello:    offer
//	before the client confirm: offer | tags
//	after the server verdict:  tags
//
//	offer: node key 32 | count 1 | one ristretto255 element of 32 bytes for each password
//	tags:  16 bytes for each pair of a password of the client and one of the server
//
// The node keys take the place of the secret: each is combined with the other side's ephemeral key, so only its owner
// can confirm. The passwords go through a password-authenticated key exchange in the manner of CPace. Each element is a
// random multiple of a generator that is derived from the password. A peer thus tests one guess for each element that
// it sends, and learns nothing that it could use offline.

const (
	// maxPasswords bounds the passwords of one side, and so the work that a peer can cause.
	maxPasswords = 8
	elementSize  = 32
	tagSize      = 16
)

// PasswordHash is the SHA-256 hash of a password, as ACL users store it.
type PasswordHash = [sha256.Size]byte

// nodeKey is the public half of the X25519 key that a node keeps across restarts. The zero value stands for none.
type nodeKey [32]byte

// credentials are what a peer has proved in a handshake.
type credentials struct {
	secret   bool    // it has a cluster-secret of this node
	password bool    // it has a password of this node
	key      nodeKey // zero with a secret, and for release 0.6.0
}

// offer is one side's first message.
type offer struct {
	wire     []byte
	key      nodeKey
	elements []*ristretto255.Element
	scalars  []*ristretto255.Scalar // only in the own offer
}

// newOffer binds the generators to the hellos, so that no element is valid in another handshake.
func newOffer(id identity, hellos []byte) *offer {
	passwords := id.passwords[:min(len(id.passwords), maxPasswords)]
	o := &offer{key: nodeKey(id.key.PublicKey().Bytes())}
	o.wire = slices.Concat(o.key[:], []byte{byte(len(passwords))})
	for _, password := range passwords {
		seed := sha512.Sum512(slices.Concat([]byte("clusternode bus password"), password[:], hellos))
		var random [sha512.Size]byte
		rand.Read(random[:])
		// Both calls fail only for another length.
		generator, _ := ristretto255.NewIdentityElement().SetUniformBytes(seed[:])
		scalar, _ := ristretto255.NewScalar().SetUniformBytes(random[:])
		o.scalars = append(o.scalars, scalar)
		o.wire = append(o.wire, ristretto255.NewIdentityElement().ScalarMult(scalar, generator).Bytes()...)
	}
	return o
}

func readOffer(r io.Reader) (*offer, error) {
	var head [len(nodeKey{}) + 1]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return nil, err
	}
	count := int(head[len(head)-1])
	if count > maxPasswords {
		return nil, errBadHello
	}
	elements := make([]byte, count*elementSize)
	if _, err := io.ReadFull(r, elements); err != nil {
		return nil, err
	}
	o := &offer{wire: slices.Concat(head[:], elements), key: nodeKey(head[:])}
	for encoded := range slices.Chunk(elements, elementSize) {
		e, err := ristretto255.NewIdentityElement().SetCanonicalBytes(encoded)
		// Every multiple of the identity is the identity, so it would match any password.
		if err != nil || e.Equal(ristretto255.NewIdentityElement()) == 1 {
			return nil, errBadHello
		}
		o.elements = append(o.elements, e)
	}
	return o, nil
}

// passwordTags are the tags that each side sends. They agree with the peer's where the passwords of a pair are equal.
type passwordTags struct{ client, server []byte }

func newPasswordTags(own, peer *offer, isClient bool, transcript []byte) passwordTags {
	size := len(own.scalars) * len(peer.elements) * tagSize
	tags := passwordTags{make([]byte, size), make([]byte, size)}
	for i, scalar := range own.scalars {
		for j, element := range peer.elements {
			pair := i*len(peer.elements) + j
			if !isClient {
				pair = j*len(own.scalars) + i
			}
			shared := ristretto255.NewIdentityElement().ScalarMult(scalar, element).Bytes()
			copy(tags.client[pair*tagSize:], confirmation(shared, []byte("client"), transcript)[:tagSize])
			copy(tags.server[pair*tagSize:], confirmation(shared, []byte("server"), transcript)[:tagSize])
		}
	}
	return tags
}

// readTags reports whether the peer sends one of the wanted tags in its place.
func readTags(r io.Reader, want []byte) (match bool, err error) {
	got := make([]byte, len(want))
	if _, err := io.ReadFull(r, got); err != nil {
		return false, err
	}
	for at := 0; at < len(want); at += tagSize {
		match = hmac.Equal(got[at:at+tagSize], want[at:at+tagSize]) || match
	}
	return match, nil
}

// useNodeKeys makes the exchange depend on both node keys, and on no other secret.
func (e *exchange) useNodeKeys(own *ecdh.PrivateKey, peerKey nodeKey, peerEphemeral [32]byte, isClient bool) error {
	ofOwn, err := sharedKey(own, peerEphemeral)
	if err != nil {
		return errBadHello
	}
	ofPeer, err := sharedKey(e.private, peerKey)
	if err != nil {
		return errBadHello
	}
	e.secret, e.others = slices.Concat(ofPeer, ofOwn), nil
	if isClient {
		e.secret = slices.Concat(ofOwn, ofPeer)
	}
	return nil
}

// proveAsDialler is asDialler for two nodes without a secret that both have a node key.
func (e *exchange) proveAsDialler(conn net.Conn, s *session, id identity, peer [32]byte,
	hellos []byte) (helloStatus, error) {
	theirs, err := readOffer(conn)
	if err != nil {
		return 0, err
	}
	if err := e.useNodeKeys(id.key, theirs.key, peer, true); err != nil {
		return 0, err
	}
	own := newOffer(id, hellos)
	offers := slices.Concat(theirs.wire, own.wire)
	tags := newPasswordTags(own, theirs, true, slices.Concat(hellos, offers))
	if _, err := conn.Write(slices.Concat(own.wire, tags.client)); err != nil {
		return 0, err
	}
	status, err := e.asDialler(conn, s, peer, hellos, offers)
	if err != nil {
		return 0, asForgery(err)
	}
	s.secret, s.proved.key = nil, theirs.key
	s.proved.password, err = readTags(conn, tags.server)
	return status, err
}

// proveAsAcceptor is the other side. s.proved is complete when it calls admit.
func (e *exchange) proveAsAcceptor(conn net.Conn, s *session, id identity, peer [32]byte, hellos []byte,
	admit func() helloStatus) (helloStatus, error) {
	own := newOffer(id, hellos)
	if _, err := conn.Write(own.wire); err != nil {
		return 0, err
	}
	theirs, err := readOffer(conn)
	if err != nil {
		return 0, err
	}
	if err := e.useNodeKeys(id.key, theirs.key, peer, false); err != nil {
		return 0, err
	}
	offers := slices.Concat(own.wire, theirs.wire)
	tags := newPasswordTags(own, theirs, false, slices.Concat(hellos, offers))
	s.proved.key = theirs.key
	if s.proved.password, err = readTags(conn, tags.client); err != nil {
		return 0, err
	}
	status, err := e.asAcceptor(conn, s, peer, hellos, offers, admit)
	s.secret = nil
	if err == nil && len(tags.server) > 0 {
		_, err = conn.Write(tags.server)
	}
	return status, asForgery(err)
}

// asForgery renames a failed confirmation, for which no cluster-secret is to blame.
func asForgery(err error) error {
	if errors.Is(err, errNoSecret) {
		return errForged
	}
	return err
}
