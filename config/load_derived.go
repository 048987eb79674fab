package config

import (
	"math/bits"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"clusternode/internal/sys/osproc"
)

// A derived value depends on the machine or on the place of the configuration file, so that one file suits many
// machines. It is computed once, by Load. CONFIG SET does not accept these forms.

// configDir stands for the directory of the file that has the line.
const configDir = "{config-dir}"

// pathDirectives may begin with configDir, as may the argument of include.
var pathDirectives = []string{
	"dir", "aclfile", "logfile", "pidfile", "unixsocket",
	"tls-cert-file", "tls-key-file", "tls-client-cert-file", "tls-client-key-file", "tls-ca-cert-file", "tls-ca-cert-dir",
}

var percentage = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^\d{1,3}(\.\d{1,6})?%$`) })

// derive returns the words that a line stands for. They are unchanged unless the value is derived.
func derive(d *Directive, words []string, o origin) ([]string, error) {
	if len(words) != 1 {
		return words, nil
	}
	word := words[0]
	var err error
	switch {
	case (d.Name == "maxmemory" || d.Name == "repl-backlog-size") && strings.HasSuffix(word, "%"):
		word, err = shareOfMemory(word, osproc.SystemMemory())
	case slices.Contains(pathDirectives, d.Name):
		word, err = expandConfigDir(word, o)
	}
	return []string{word}, err
}

func expandConfigDir(path string, o origin) (string, error) {
	rest, found := strings.CutPrefix(path, configDir)
	switch {
	case !found || rest != "" && rest[0] != '/':
		return path, nil
	case !o.inFile():
		return "", wording(configDir + " can only be used in a configuration file")
	}
	return filepath.Join(filepath.Dir(o.source), rest), nil
}

// shareOfMemory converts a percentage of total to bytes.
func shareOfMemory(word string, total int64) (string, error) {
	percent, _ := strconv.ParseFloat(strings.TrimSuffix(word, "%"), 64) // the pattern is stricter
	switch {
	case !percentage().MatchString(word) || percent == 0 || percent > 100:
		return "", wording("a percentage must be above 0% and at most 100%")
	case total <= 0:
		return "", wording("the size of this machine's memory is unknown: give the value in bytes")
	}
	// Equal machines report slightly different sizes, but the nodes of a shard should have the same limit.
	const significantBits = 5
	dropped := max(bits.Len64(uint64(total))-significantBits, 0)
	total = total >> dropped << dropped
	size := int64(float64(total)*percent/100) / mib * mib
	return strconv.FormatInt(max(size, mib), 10), nil
}

// stillDerived reports whether a directive has the value that was derived from a line of a file. Rewrite keeps that line.
func (c *Config) stillDerived(d *Directive) bool {
	o := c.origins[d.index]
	return o.derived != nil && o.inFile() && c.ownValue(d).equal(*o.derived)
}
