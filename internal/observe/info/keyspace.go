package info

import (
	"strconv"

	"clusternode/metrics"
)

// keyspaceSection is INFO keyspace.
var keyspaceSection = section{Title: "Keyspace", Items: []item{keyspaceFamily}}

// keyspaceFamily has one row for each database. Only Prometheus gets the empty ones.
var keyspaceFamily = &family{
	Rows: (*sample).databases,
	Series: []metrics.Series{
		{Name: "db_keys", Help: "Keys per database.", Kind: metrics.Level, Labels: []string{"db"}, Field: "keys"},
		{
			Name: "db_keys_expiring", Help: "Keys with a TTL per database.",
			Kind: metrics.Level, Labels: []string{"db"}, Field: "expires",
		},
		{
			Name: "db_avg_ttl_seconds", Help: "Average TTL per database, in seconds.",
			Kind: metrics.Level, Labels: []string{"db"}, Field: "avg_ttl", Scale: 1e-3,
		},
	},
}

func (s *sample) databases(yield func(*metrics.Row)) {
	switch {
	case s.scrape: // the databases of tenants have their own series
		for db := range s.Keyspace.Databases() {
			s.database(db, yield)
		}
	case s.Standalone:
		for db := range s.Keyspace.TenantDBs(0) {
			s.database(db, yield)
		}
	default:
		for db := range s.Keyspace.AllDBs() {
			s.database(db, yield)
		}
	}
}

func (s *sample) database(db int, yield func(*metrics.Row)) {
	n, expires := s.Keyspace.Visible(db)
	if n == 0 && !s.scrape { // INFO shows no empty database
		return
	}
	name := "db" + strconv.Itoa(db)
	row := s.row(name, name,
		metrics.Field{Name: "keys", Value: metrics.Int(int64(n))},
		metrics.Field{Name: "expires", Value: metrics.Int(int64(expires))},
		metrics.Field{Name: "avg_ttl", Value: metrics.Int(s.Keyspace.AvgTTL(db))},
	)
	if n == 0 {
		row.Name, row.Fields = "", row.Fields[:2]
	}
	yield(row)
}
