package search

import (
	"maps"

	"clusternode/internal/command/core"
	"clusternode/internal/search/documents"
	"clusternode/internal/search/manage"
)

func init() {
	core.RegisterFamily(manage.Family)
	core.RegisterFamily(documents.Family)
}

// wireCatalog adds the commands that manage indexes.
func (s *Service) wireCatalog() {
	o := s.options
	s.Definitions = manage.New(manage.Options{
		Env: o.Env, Log: o.Log, Host: o.CatalogHost, Indexer: s.Indexer, Fanout: o.Fanout, Settings: s.Settings,
		// Only the private server of a restore has tenants' keys outside a cluster.
		BuildNothing: o.KS.AcceptsTenants() && !o.Config.Bool("cluster-enabled"),
	})
	maps.Copy(s.handlers, s.Definitions.Handlers())
	maps.Copy(s.handlers, documents.Handlers(s.Definitions.Lookup))
}
