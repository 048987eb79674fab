package backup

import (
	"bufio"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"sync"

	"clusternode/internal/admin/dumpconv"
	"clusternode/internal/admin/indexes"
	"clusternode/internal/admin/scratch"
	"clusternode/internal/admin/topology"
	"clusternode/internal/encoding/crc64"
	"clusternode/internal/sharedstate"
	"clusternode/rdb"
	"clusternode/slots"
)

// exportName is the only RDB file of an export. Redis looks for this name.
const exportName = "dump.rdb"

// lastCommonForm is the last type code that Redis 7.2 reads.
const lastCommonForm = 21

// export is the backup of one tenant. Its keys go from each shard's snapshot to a temporary part, and the parts then
// become one file with the databases 0 to 15.
type export struct {
	topology.TenantRef
	dir       *scratch.FS
	libraries []byte // the records of its function libraries

	mu    sync.Mutex // guards parts
	parts []exportPart
}

type exportPart struct {
	file    *scratch.File
	version int    // that its values need; other tenants' values may have raised that of the snapshot
	indexes []byte // the AUX field with the search indexes, or nil
}

// slotsOf returns the slots in which a tenant can have keys.
func slotsOf(t slots.Tenant) *slots.Set {
	if !t.Pinned() {
		return slots.Full()
	}
	set := new(slots.Set)
	set.Add(t.Slot())
	return set
}

func newExport(all topology.TenantRefs, name string) (*export, error) {
	ref, _ := all.Named(name)
	if ref.Number == 0 {
		return nil, fmt.Errorf("the cluster has no tenant %.80q", name)
	}
	dir, err := scratch.New()
	return &export{TenantRef: ref, dir: dir}, err
}

// readLibraries reads the tenant's function libraries, which are not in the snapshots.
func (e *export) readLibraries(n *topology.Node) error {
	set, err := n.LibrariesOf(e.TenantRef)
	var sources [][]byte
	for _, code := range slices.Sorted(maps.Values(set)) {
		sources = append(sources, []byte(code))
	}
	const trailer = 10 // A payload has the records of a file, a version and a checksum.
	payload := rdb.AppendFunctions(nil, sources, rdb.Options{})
	e.libraries = payload[:len(payload)-trailer]
	return err
}

// addPart copies those of the tenant's keys in a snapshot that count, and calls counted for each.
func (e *export) addPart(snapshot io.Reader, counts func(rdb.Item) bool, counted func()) error {
	file := e.dir.Unnamed()
	in, out := rdb.NewFileReader(snapshot), bufio.NewWriterSize(file, 64<<10)
	in.PassModules()
	keys, part := dumpconv.NewKeyCopier(out), exportPart{file: file}
	for it, err := in.Next(); err != io.EOF; it, err = in.Next() {
		if err == nil && indexes.IsField(it) {
			part.indexes, err = indexes.Export(it, e.Number)
		}
		if err != nil {
			return err
		}
		if it.Kind != rdb.ItemKey || slots.TenantOf(it.DB) != e.Number || !counts(it) {
			continue
		}
		if form, _ := in.Form(); form > lastCommonForm {
			part.version = in.Version()
		}
		it.DB = slots.ShownDB(it.DB)
		if err := keys.Add(in, it); err != nil {
			return err
		}
		counted()
	}
	if err := out.Flush(); err != nil {
		return err
	}
	part.version = max(part.version, min(in.Version(), rdb.Version))
	e.mu.Lock()
	defer e.mu.Unlock()
	e.parts = append(e.parts, part)
	return nil
}

// version returns an RDB version that suits all parts. Valkey's type codes conflict with those of Redis 7.4 and later.
func (e *export) version() (version int, err error) {
	for _, p := range e.parts {
		version = max(version, p.version)
	}
	if version >= rdb.VersionValkey && slices.ContainsFunc(e.parts, func(p exportPart) bool { return p.version > rdb.Version && p.version < rdb.VersionValkey }) {
		err = errors.New("some shards write the RDB format of Valkey and others that of Redis, so they do not fit into one file")
	}
	return version, err
}

// join writes the file, and makes it the only one of the index.
func (e *export) join(to io.Writer, index *Index) error {
	version, err := e.version()
	if err != nil {
		return err
	}
	sum, crc := sha256.New(), new(crcWriter)
	out := bufio.NewWriterSize(io.MultiWriter(to, sum, crc), 64<<10) // It keeps the first error.
	out.Write(dumpconv.AppendAux(dumpconv.Signature(version), "ctime", strconv.FormatInt(index.Time.Unix(), 10)))
	out.Write(e.parts[len(e.parts)-1].indexes) // Each shard has all of them.
	out.Write(e.libraries)
	for _, p := range e.parts {
		if _, err := io.Copy(out, p.file); err != nil {
			return err
		}
	}
	out.WriteByte(dumpconv.EndOfFile)
	out.Flush()
	out.Write(binary.LittleEndian.AppendUint64(nil, crc.sum))
	if err := out.Flush(); err != nil {
		return err
	}
	var f File
	if len(index.Files) == 1 {
		f = index.Files[0]
	}
	f.Name, f.Slots, f.Keys = exportName, slots.Full().String(), index.Keys
	f.Bytes, f.SHA256 = crc.size, hex.EncodeToString(sum.Sum(nil))
	index.Files = []File{f}
	return nil
}

type crcWriter struct {
	sum  uint64
	size int64
}

func (w *crcWriter) Write(b []byte) (int, error) {
	w.sum = crc64.Update(w.sum, b)
	w.size += int64(len(b))
	return len(b), nil
}

// narrow removes the cluster and its other tenants from the index and from the shared state, which may be nil.
func (e *export) narrow(index *Index, state *sharedstate.State) (*sharedstate.State, error) {
	if !slices.Contains(index.Tenants, e.TenantRef) {
		return nil, fmt.Errorf("tenant %s was removed during the backup", e.Name)
	}
	index.Export, index.Tenants = true, topology.TenantRefs{e.TenantRef}
	index.Nodes, index.PinnedFrom = []topology.NodeReport{}, 0
	definition, ok := state.Get(sharedstate.Tenant, e.Name)
	if !ok {
		return nil, nil
	}
	return new(sharedstate.State).With(sharedstate.Change{Kind: sharedstate.Tenant, Name: e.Name, Value: definition})
}
