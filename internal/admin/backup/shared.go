package backup

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/sharedstate"
	"clusternode/internal/vfs"
)

// sharedName is the file with the reply of CLUSTER SHARED DUMP. Releases without a shared state ignore it.
const sharedName = "shared.state"

// maxSharedFile bounds that file. It is well above the limit of a state.
const maxSharedFile = 128 << 20

// SharedFile is the file of the shared settings, users and function libraries.
type SharedFile struct {
	Name      string `json:"file"`
	Settings  int    `json:"settings"`
	Users     int    `json:"users"`
	Libraries int    `json:"libraries"`
	Bytes     int64  `json:"bytes"`
	SHA256    string `json:"sha256"`
}

// Contents counts what the file has, as part of a sentence.
func (f *SharedFile) Contents() string {
	return topology.Shared{Settings: f.Settings, Users: f.Users, Libraries: f.Libraries}.Contents()
}

// dumpShared returns the committed shared state.
func dumpShared(n *topology.Node) (*sharedstate.State, error) {
	payload, err := n.Conn.Text("CLUSTER", "SHARED", "DUMP")
	if err != nil {
		return nil, err
	}
	return sharedstate.Decode([]byte(payload))
}

// readState returns the shared state, or nil if none is to be saved, and the tenants in any case.
func (s *backupRun) readState(v *topology.View) (*sharedstate.State, topology.TenantRefs, error) {
	if s.NoShared || !v.Voters().Fixed() || v.TellsShared() && v.Shared().Version == 0 {
		refs, err := v.TenantRefs()
		return nil, refs, err
	}
	state, err := dumpShared(v.SharingNode())
	switch {
	case !v.TellsShared() && client.IsForbidden(client.ErrorReply(err)):
		s.Note("A shared state, if the cluster has one, is not backed up: %v", err)
		return nil, nil, nil
	case err != nil:
		return nil, nil, fmt.Errorf("cannot read the shared state: %w\nTo back up only keys and the nodes' function libraries, use --no-shared", err)
	}
	tenants, err := tenantsOfState(state)
	return state, tenants.refs, err
}

// writeShared writes the shared state, and adds it to the index. It does nothing if nothing is shared.
func (s *backupRun) writeShared(state *sharedstate.State) error {
	if state.Len(sharedstate.Setting)+state.Len(sharedstate.User)+state.Len(sharedstate.Library)+state.Len(sharedstate.Tenant) == 0 {
		return nil
	}
	var records []sharedstate.Change // They concern only this cluster, and would confuse an older restore.
	for name := range state.All(sharedstate.TenantRecord) {
		records = append(records, sharedstate.Change{Kind: sharedstate.TenantRecord, Name: name, Delete: true})
	}
	for name := range state.All(sharedstate.Search) { // The RDB files have these.
		records = append(records, sharedstate.Change{Kind: sharedstate.Search, Name: name, Delete: true})
	}
	state, err := state.With(records...)
	if err != nil {
		return err
	}
	payload := state.Encode()
	s.index.Shared = &SharedFile{
		Name: sharedName, Bytes: int64(len(payload)), SHA256: fmt.Sprintf("%x", sha256.Sum256(payload)),
		Settings: state.Len(sharedstate.Setting), Users: state.Len(sharedstate.User), Libraries: state.Len(sharedstate.Library),
	}
	return s.writeBytes(sharedName, payload)
}

// readShared returns the verified shared state of the backup, or nil if the source has none.
func (s *restoreRun) readShared() (*sharedstate.State, error) {
	if s.Stored != nil {
		return readSharedIn(s.Stored.files, ".")
	}
	if info, err := os.Stat(s.From); err != nil || !info.IsDir() {
		return nil, err
	}
	return readSharedIn(vfs.OS, s.From)
}

func readSharedIn(files vfs.FS, dir string) (*sharedstate.State, error) {
	name := filepath.Join(dir, sharedName)
	index, err := readIndex(files, dir)
	switch {
	case err != nil && !errors.Is(err, os.ErrNotExist):
		return nil, err
	case err != nil || index.Shared == nil:
		if _, err := files.Size(name); err == nil {
			return nil, fmt.Errorf("%s cannot be verified, because no %s lists it", name, IndexName)
		}
		return nil, nil
	case index.Shared.Name != sharedName:
		return nil, fmt.Errorf("%s lists the shared state as %q instead of %q", IndexName, index.Shared.Name, sharedName)
	}
	payload, err := vfs.ReadFile(files, name, maxSharedFile)
	if err != nil {
		return nil, err
	}
	if sum := fmt.Sprintf("%x", sha256.Sum256(payload)); !strings.EqualFold(sum, index.Shared.SHA256) {
		return nil, fmt.Errorf("%s has the SHA-256 checksum %s, but %s records %s: %s", name, sum, IndexName, index.Shared.SHA256, damageAdvice)
	}
	state, err := sharedstate.Decode(payload)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return state, nil
}
