package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// TestReleasedOptions pins every released option in all its spellings. Add cases, but do not change or remove them.
func TestReleasedOptions(t *testing.T) {
	testrun.Tier2(t)
	const common = "pass=x a=x user=x askpass tls cacert=x cert=x key=x sni=x insecure quiet q json help h yes y search-multiple-owners "
	const migrate = " timeout=1 pipeline=1 replace"
	for name, options := range map[string]string{
		"create":      "replicas=1 if-needed",
		"check":       "",
		"info":        "",
		"watch":       "count=1",
		"call":        "only-primaries only-masters only-replicas",
		"add-node":    "replica slave primary-id=x master-id=x",
		"del-node":    "drain key-by-key" + migrate,
		"reshard":     "from=x to=x slots=1 key-by-key" + migrate,
		"rebalance":   "by=keys weight=x=1 use-empty-primaries use-empty-masters threshold=1.5 dry-run simulate key-by-key" + migrate,
		"fix":         "dry-run simulate fix-with-unreachable-primaries fix-with-unreachable-masters" + migrate,
		"import":      "from=x from-user=x from-pass=x from-askpass copy" + migrate,
		"backup":      "to=x",
		"restore":     "from=x replace",
		"failover":    "force takeover",
		"set-timeout": "",
	} {
		for option := range strings.FieldsSeq(common + options) {
			separate := strings.Replace(option, "=", " ", 1)
			spellings := []string{"--" + option, "--" + separate, "--cluster-" + option, "--cluster-" + separate}
			if len(strings.Fields(separate)[0]) == 1 {
				spellings = append(spellings, "-"+separate)
			}
			for _, s := range spellings {
				// --help is evaluated after the options are validated, and keeps the subcommand from connecting.
				for _, line := range []string{s + " " + name + " --help", name + " 7000 " + s + " --help"} {
					got := run(t, strings.Fields(line)...)
					require.Zero(t, got.status, "%s: %s", line, got.err)
					require.Contains(t, got.out, "clusternode cluster "+name, line)
				}
			}
		}
	}
}
