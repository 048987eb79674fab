package memusage

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func prefixesOf(names ...string) map[string]int {
	var keys []*sample
	for _, name := range names {
		keys = append(keys, &sample{name: name, bytes: 100, standsFor: amount{1, 100}})
	}
	counts := map[string]int{}
	groupByPrefix(keys, func(prefix string, _ *sample) { counts[prefix]++ })
	return counts
}

func TestPrefixesReplaceIDs(t *testing.T) {
	const each = 1000
	random := rand.New(rand.NewPCG(1, 2))
	letters := func() string {
		b := make([]byte, 10)
		for i := range b {
			b[i] = byte('a' + random.IntN(26))
		}
		return string(b)
	}
	uuid := func() string {
		return fmt.Sprintf("%08x-%04x-%04x-%04x-%012x", random.Uint32(), random.IntN(1<<16), random.IntN(1<<16), random.IntN(1<<16), random.Int64N(1<<48))
	}
	kinds := map[string]func(i int) string{
		"user:*:cart":    func(i int) string { return fmt.Sprintf("user:%d:cart", i) },
		"user:*:profile": func(int) string { return "user:" + letters() + ":profile" },
		"session:*":      func(int) string { return "session:" + uuid() },
		"{tag}:*":        func(i int) string { return fmt.Sprint("{tag}:", i) },
		"order:{*}:v2":   func(i int) string { return fmt.Sprintf("order:{%d}:v2", i) },
		"api/v1/*":       func(int) string { return fmt.Sprintf("api/v1/%x", random.Uint64()) },
		"api/v2/*":       func(int) string { return "api/v2/" + letters() + "@example.com" },
		"img*":           func(i int) string { return fmt.Sprint("img", i) },
		"token_*":        func(int) string { return "token_" + letters() },
		"bin:*":          func(i int) string { return fmt.Sprint("bin:\xff\x00:", i, ":/") },
		"größe:*":        func(i int) string { return fmt.Sprint("größe:", i) },
		"*":              func(int) string { return letters() },
	}
	var names []string
	want := map[string]int{}
	for prefix, name := range kinds {
		want[prefix] = each
		for i := range each {
			names = append(names, name(i))
		}
	}
	require.Equal(t, want, prefixesOf(names...))
}

func TestPrefixesOfFewKeys(t *testing.T) {
	require.Equal(t, map[string]int{"*": 2, "queue:*": 2, "user:*:cart": 1}, prefixesOf("", "leaderboard", "queue:mail", "queue:sms", "user:7:cart"))
}

func TestUUIDThatStartsWithLetters(t *testing.T) {
	require.Equal(t, "*", mask("fbbeaddc-1f2e-4d3c-8b4a-0123456789ab"))
}

func TestManyApplicationsKeepTheirPrefixes(t *testing.T) {
	var names []string
	for app := range 100 {
		for i := range 20 {
			names = append(names, fmt.Sprintf("app%c%c:%d", 'a'+app/10, 'a'+app%10, i))
		}
	}
	require.Len(t, prefixesOf(names...), 100)
}

func FuzzGroupByPrefix(f *testing.F) {
	f.Add("user:1:cart user:2:cart {a}b ::: \xff:1 " + strings.Repeat("é:", 100) + " " + strings.Repeat("é", 30) + "1")
	f.Fuzz(func(t *testing.T, text string) {
		names := strings.Split(text, " ")
		assigned := 0
		for prefix, count := range prefixesOf(names...) {
			require.True(t, isText(prefix), "%q", prefix)
			assigned += count
		}
		require.Len(t, names, assigned)
	})
}

func TestCommonSegmentsWithDigitsAreKept(t *testing.T) {
	const each = 200
	var names []string
	want := map[string]int{"*:x": 20, "shard*:*": 8 * each, "org:*:*": 2 * each}
	for i := range 20 {
		names = append(names, fmt.Sprintf("%08x-1f2e-4d3c-8b4a-0123456789ab:x", 0x9e3779b1*uint32(i+1)))
	}
	for i := range each {
		for _, word := range []string{"s3cache", "b2b", "oauth2token", "2fa", "e2e", "sha256", "h264", "app:2fa"} {
			names = append(names, fmt.Sprint(word, ":", i))
			want[word+":*"] = each
		}
		for shard := range 8 {
			names = append(names, fmt.Sprintf("shard%d:%d", shard, i))
		}
		names = append(names, fmt.Sprint("org:42:", i), fmt.Sprint("org:9e3779b1-1f2e-4d3c-8b4a-0123456789ab:", i))
	}
	require.Equal(t, want, prefixesOf(names...))
}
