package setup

import (
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"clusternode/internal/command/errtext"
	"clusternode/internal/netx/certgen"
)

const (
	day               = 24 * time.Hour
	authorityValidity = 20 * 365 * day
	nodeValidity      = 2 * 365 * day // Apple's systems refuse more than 825 days.
	clockSkew         = day
)

// ClusterName is in the certificate of every node, and is the host of none. Clients such as Redisson and ioredis verify
// all nodes against one name. The top-level domain is reserved for private networks.
const ClusterName = "clusternode.internal"

// newAuthority gives the CA a unique name, so that a client can trust those of several clusters.
func newAuthority() (*certgen.CA, error) {
	now := time.Now()
	return certgen.NewCAValid("clusternode CA "+rand.Text()[:8], now.Add(-clockSkew), now.Add(authorityValidity))
}

func (r *Result) loadAuthority() (*certgen.CA, error) {
	keyPath := filepath.Join(r.dir, caKeyFile)
	key, err := os.ReadFile(keyPath)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s is missing. Put it back to sign certificates", keyPath)
	} else if err != nil {
		return nil, err
	}
	cert, err := os.ReadFile(r.Authority())
	if err != nil {
		return nil, err
	}
	ca, err := certgen.LoadCA(cert, key)
	if err != nil {
		return nil, fmt.Errorf("cannot use %s and %s: %w", r.Authority(), keyPath, err)
	}
	return ca, nil
}

// certificateFor describes a node's certificate. It does not outlive the CA, so the node's warning covers both.
func certificateFor(n Node, names []string, ca *certgen.CA) (certgen.Request, error) {
	now := time.Now()
	r := certgen.Request{
		CommonName: n.Host, Hosts: append([]string{n.Host, ClusterName}, names...),
		NotBefore: now.Add(-clockSkew), NotAfter: now.Add(nodeValidity),
	}
	if ca.Expires().Before(r.NotAfter) {
		r.NotAfter = ca.Expires()
	}
	if r.NotAfter.Before(now) {
		return r, fmt.Errorf("the CA expired on %s. See docs/security/tls.md for how to replace it", r.NotAfter.UTC().Format(time.RFC3339))
	}
	return r, nil
}

func (r *Result) readCertificate(n Node) (*x509.Certificate, error) {
	text, err := os.ReadFile(r.Certificate(n))
	if err != nil {
		return nil, err
	}
	block, _ := pem.Decode(text)
	if block == nil {
		return nil, fmt.Errorf("%s is not a PEM file", r.Certificate(n))
	}
	cert, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", r.Certificate(n), err)
	}
	return cert, nil
}

func namesOf(cert *x509.Certificate) []string {
	names := slices.Clone(cert.DNSNames)
	for _, ip := range cert.IPAddresses {
		names = append(names, ip.String())
	}
	return names
}

func (r *Result) certifies(n Node, name string) bool {
	cert, err := r.readCertificate(n)
	return err == nil && slices.Contains(namesOf(cert), name)
}

// sharedNames returns the names that the members' certificates have besides their own hosts, such as a load balancer's.
func (r *Result) sharedNames(members []Node) (names []string) {
	for _, n := range members {
		if cert, err := r.readCertificate(n); err == nil { // A removed node may have no folder.
			names = append(names, slices.DeleteFunc(namesOf(cert), func(name string) bool { return name == n.Host })...)
		}
	}
	return names
}

// warnOfOldCertificates warns if a client cannot use ClusterName, because releases before 0.6.0 did not write it.
func (r *Result) warnOfOldCertificates(members []Node) {
	lacking := 0
	for _, n := range members {
		if exists(r.Certificate(n)) && !r.certifies(n, ClusterName) {
			lacking++
		}
	}
	if lacking > 0 {
		r.Warnings = append(r.Warnings, fmt.Sprintf("The certificates of %s lack the name %s, which some cluster "+
			"clients need. To add it, use --renew.", errtext.Count(lacking, "node"), ClusterName))
	}
}

// Renew replaces the certificates of some nodes, or of all that the profile lists. It keeps their keys and names, and adds names.
func Renew(dir string, nodes []Node, names []string) (*Result, error) {
	r := &Result{dir: dir}
	_, members, err := r.open()
	if err != nil {
		return nil, err
	}
	ca, err := r.loadAuthority()
	if err != nil {
		return nil, err
	}
	r.Written = nodes
	if len(nodes) == 0 {
		r.Written = members
	}
	if len(r.Written) == 0 {
		return nil, fmt.Errorf("%s lists no nodes. Name those to renew", r.Profile())
	}
	renewed := make([][]byte, len(r.Written))
	for i, n := range r.Written {
		old, err := r.readCertificate(n)
		if errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("%s is missing. Copy it back from the node. If the node is gone, remove it from %s", r.Certificate(n), r.Profile())
		} else if err != nil {
			return nil, err
		}
		request, err := certificateFor(n, slices.Concat(namesOf(old), names), ca)
		if err != nil {
			return nil, err
		}
		renewed[i], err = ca.Renew(old, request)
		if err != nil {
			return nil, fmt.Errorf("cannot renew %s: %w", r.Certificate(n), err)
		}
		r.Expires = request.NotAfter
	}
	for i, n := range r.Written {
		if err := replace(r.Certificate(n), renewed[i]); err != nil {
			return nil, fmt.Errorf("%w. Remove the cause, and run the command again", err)
		}
	}
	r.warnOfOldCertificates(members)
	return r, nil
}

// replace changes a certificate atomically, because a node may be running from its folder.
func replace(path string, content []byte) error {
	temp, err := os.CreateTemp(filepath.Dir(path), "."+filepath.Base(path)+".")
	if err != nil {
		return err
	}
	defer os.Remove(temp.Name())
	if err := errors.Join(temp.Chmod(public), finish(temp, content)); err != nil {
		return err
	}
	if err := os.Rename(temp.Name(), path); err != nil {
		return err
	}
	return syncDir(filepath.Dir(path))
}
