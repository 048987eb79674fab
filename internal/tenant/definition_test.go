package tenant

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/slots"
)

const stored = `{"name":"jobs","id":"A1","number":1610612848,"passwords":["ab"],"maxmemory":1048576,"maxmemory_policy":"allkeys-lru",` +
	`"maxclients":5,"rate_limit":6,"script_time_limit":7,"notify_keyspace_events":0}`

func TestStoredForm(t *testing.T) {
	d, err := Decode(stored)
	require.NoError(t, err)
	require.Equal(t, slots.PinnedTenant(7, 0), d.Number)
	require.Equal(t, stored, d.Encode())

	d, err = Decode(`{"name":"a","id":"b","number":1073741824,"of_a_later_release":1}`)
	require.NoError(t, err)
	require.Equal(t, DefaultSettings(), d.Settings)

	for _, change := range [][2]string{
		{"}", ""}, {"jobs", "Jobs"}, {"jobs", "default"}, {"jobs", `jobs\n`}, {"jobs", strings.Repeat("j", 64)}, {"A1", ""},
		{"1610612848", "16"}, {"1610612848", "1610612849"}, {"1610612848", "-16"}, {"1610612848", "4294967296"},
		{"1048576", "-1"}, {"1048576", "10"}, {"allkeys-lru", "lru"}, {":5", ":-5"}, {":7", ":0"},
	} {
		_, err := Decode(strings.Replace(stored, change[0], change[1], 1))
		require.Error(t, err, change)
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(stored)
	f.Add(strings.Replace(stored, "allkeys", "ALLKEYS", 1))
	f.Fuzz(func(t *testing.T, text string) {
		d, err := Decode(text)
		if err != nil {
			return
		}
		require.Equal(t, d.Number, slots.TenantOf(d.Number.DB(slots.TenantDatabases-1)))
		require.Equal(t, strings.ToLower(d.Policy), d.Policy)
		again, err := Decode(d.Encode())
		require.NoError(t, err)
		require.Equal(t, d.Encode(), again.Encode())
	})
}

// CONFIG GET of Redis 7.2 leaves out n beside A.
func TestAllEventClassesAreStored(t *testing.T) {
	d := New("a", slots.ShardedTenant(0))
	require.NoError(t, d.Set("notify-keyspace-events", "KEAmnoc"))
	stored, err := Decode(d.Encode())
	require.NoError(t, err)
	require.Equal(t, d, stored)
}
