package assess

import (
	"maps"
	"slices"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
)

// These bound the scan of Warnings on each primary.
const (
	quickScanKeys = 10_000
	quickScanTime = 2 * time.Second
)

// Move describes a sync.
type Move struct {
	Source, Target string
	SourceWho      client.Credentials
	Tenant         string // of the target, or ""
	Databases      topology.DatabaseMap
}

// Warnings returns the problems and warnings that Assess would find in the source of a sync, from a short scan. It leaves out
// search indexes and memory, which sync checks itself. There are none if the target, which it reaches as a.Who, is not
// clusternode. A failure becomes a warning too.
func Warnings(a *topology.Access, m Move) (texts []string) {
	var n notes
	err := m.check(a, &n)
	for _, f := range n.sorted() {
		if f.Severity != Note {
			texts = append(texts, f.Message)
		}
	}
	if err != nil && a.Ctx.Err() == nil {
		texts = append(texts, "The source's commands, types and settings could not be checked: "+err.Error())
	}
	return texts
}

func (m Move) check(a *topology.Access, n *notes) error {
	target, standalone, err := a.LookSide(m.Target, a.Who)
	if err != nil {
		return err
	}
	defer target.Close()
	info, err := target.Primaries()[0].Conn.Text("INFO", "server")
	if err != nil || client.InfoField(info, "clusternode_version") == "" {
		return err
	}
	s, err := openSource(a, m.Source, m.SourceWho, n)
	if err != nil {
		return err
	}
	defer s.view.Close()
	if s.Server == "clusternode" && s.Cluster {
		return nil
	}
	s.intoStandalone = standalone
	if _, err := s.checkUse(n); err != nil {
		return err
	}
	for _, p := range s.primaries {
		maps.DeleteFunc(p.keys, func(db int, _ int64) bool { return !m.copies(db) })
	}
	scan := &scanner{access: a, rate: DefaultRate, deadline: time.Now().Add(quickScanTime), maxKeys: quickScanKeys, census: newCensus(0)}
	if err := s.eachPrimary(scan.scanPrimary); err != nil {
		return err
	}
	s.checkTypes(scan.census, n)

	placement := s.placement(nil)
	if standalone || placement.Pinned != ProbablyNeeded {
		return nil
	}
	sharded, err := m.isSharded(target, s.Databases)
	if sharded {
		n.find(Warning, KindCommand, "cross-slot", "%s The target is sharded, so the application probably needs a pinned tenant instead. To find out, run cluster assess with --monitor.", placement.Reason)
	}
	return err
}

func (m Move) copies(db int) bool {
	_, copied := m.Databases.Target(db)
	return copied
}

// isSharded reports whether any of the source's databases goes into a sharded one.
func (m Move) isSharded(target *topology.View, databases []int) (bool, error) {
	if m.Tenant != "" && m.Tenant != topology.NoTenant {
		tenants, err := target.TenantRefs()
		isSharded := func(t topology.TenantRef) bool { return t.Name == m.Tenant && !t.Number.Pinned() }
		return slices.ContainsFunc(tenants, isSharded), err
	}
	pinning, err := target.Pinning()
	isSharded := func(db int) bool {
		to, copied := m.Databases.Target(db)
		return copied && !pinning.Pins(to)
	}
	return err == nil && slices.ContainsFunc(databases, isSharded), err
}
