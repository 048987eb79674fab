package tenant

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// want is "" for a value that is refused.
var settingCases = []struct{ name, value, want string }{
	{"MAXMEMORY", "2GB", "2147483648"}, {"maxmemory", "0", "0"}, {"maxmemory", "512", ""}, {"maxmemory", "gb", ""}, {"maxmemory", "", ""},
	{"maxmemory", "-1gb", ""}, {"maxmemory", "1.5gb", ""}, {"maxmemory", "17179869184gb", ""}, {"maxmemory", "17179869185gb", ""},
	{"maxmemory-policy", "Volatile-TTL", "volatile-ttl"}, {"maxmemory-policy", "lru", ""}, {"maxmemory-policy", "", ""},
	{"maxclients", "10", "10"}, {"maxclients", "2147483648", ""}, {"rate-limit", "0", "0"}, {"rate-limit", "-1", ""},
	{"script-time-limit", "1", "1"}, {"script-time-limit", "0", ""},
	{"notify-keyspace-events", "Egx", "gxE"}, {"notify-keyspace-events", "?", ""}, {"appendonly", "yes", ""},
}

func TestSettings(t *testing.T) {
	for _, c := range settingCases {
		s := DefaultSettings()
		if err := s.Set(c.name, c.value); c.want == "" {
			require.ErrorContains(t, err, c.name, c)
		} else {
			require.NoError(t, err)
			require.Equal(t, c.want, s.Get(strings.ToLower(c.name)))
		}
	}
}

// A refused value changes nothing, and an accepted one can be stored.
func FuzzSettings(f *testing.F) {
	for _, c := range settingCases {
		f.Add(c.name, c.value)
	}
	f.Fuzz(func(t *testing.T, name, value string) {
		d := New("a", 1<<30)
		if err := d.Set(name, value); err != nil {
			require.Equal(t, DefaultSettings(), d.Settings)
			require.NotContains(t, err.Error(), "\n")
		}
		again, err := Decode(d.Encode())
		require.NoError(t, err)
		require.Equal(t, d, again)
	})
}
