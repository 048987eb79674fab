package acl

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/command/core"
	"clusternode/internal/command/families"
)

func TestDeniedCommandsHaveNoNewerEquivalent(t *testing.T) {
	options := NewRegistry(NewCatalog(core.NewTable(nil, families.All()...))).Options()
	const flush, log = "cluster|flushslot trimslots ", "commandlog|get commandlog|reset "
	for rules, want := range map[string]string{
		"+@all":                                        flush + log,
		"+@all -flushall":                              flush + log,
		"+@all -flushall -flushdb":                     log,
		"+@all -flushall -flushdb +cluster":            log,
		"+@all -flushall -flushdb +flushdb":            flush + log,
		"+@all +cluster|flushslot -flushall -flushdb":  "cluster|flushslot " + log,
		"+@all -flushall -flushdb -slowlog +@keyspace": flush,
		"+@all -slowlog":                               flush,
		"+@all -slowlog|get":                           flush + "commandlog|reset ",
		"+@all -slowlog +commandlog":                   flush + log,
		"+@all -@dangerous":                            "",
		"+cluster":                                     "",
		"+cluster +flushdb":                            "cluster|flushslot ",
		"+cluster +cluster|flushslot +trimslots":       flush,
		"+cluster|flushslot +@admin":                   "cluster|flushslot " + log,
		"+@read +@write -@dangerous +cluster":          "",
		"+@all -flushall -flushdb -@dangerous +@admin": log,
		"+cluster|flushslot -@dangerous +@admin":       log,
		"+commandlog +@admin -slowlog":                 log,
	} {
		words := strings.Fields(rules)
		for range 2 { // the second time, from the saved form
			users, err := Declare(options, nil, "u", words)
			require.NoError(t, err)
			var got string
			for name := range strings.FieldsSeq(flush + log) {
				if users[0].MayRun(name) {
					got += name + " "
				}
			}
			require.Equal(t, want, got, words)
			words = strings.Fields(users[0].Selectors()[0].Commands())
		}
	}
}
