package health

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// layoutOf reads members such as "r*:p@a". The first letter is the ID, and w is a witness. ":p" makes a replica of p, and
// "@a" gives the zone. * marks a fixed voter, ^ a former one, ! one that abstains, - a node that is down, and ~ a replica
// that cannot be elected. Without fixed voters, the primaries vote. "/b" gives the region, of which a is active.
func layoutOf(text string) *Layout {
	l := &Layout{Fixed: strings.Contains(text, "*"), Changing: strings.Contains(text, "^")}
	if l.Fixed {
		l.Wanted = 3
	}
	for word := range strings.FieldsSeq(text) {
		m := Member{ID: word[:1], Up: !strings.Contains(word, "-"), Witness: word[0] == 'w', Promotable: !strings.Contains(word, "~")}
		word, m.Region, _ = strings.Cut(word, "/")
		if strings.Contains(text, "/") {
			l.Regions = Regions{State: "on", Active: "a"}
			m.Standby = m.Region != "a"
			m.Synced, m.Promotable = m.Promotable, m.Promotable && !m.Standby
		}
		word, m.Zone, _ = strings.Cut(word, "@")
		word, m.Primary, _ = strings.Cut(word, ":")
		m.OwnsSlots = m.Primary == "" && !m.Witness
		l.Members = append(l.Members, m)
		for mark, list := range map[string]*[]string{"*": &l.Voters, "^": &l.Former, "!": &l.Abstaining} {
			if strings.Contains(word, mark) || mark == "*" && !l.Fixed && m.OwnsSlots {
				*list = append(*list, m.ID)
			}
		}
	}
	return l
}

func TestRisks(t *testing.T) {
	for layout, want := range map[string]string{
		"p":                                     "p majority copy:p",
		"p r:p s:p":                             "p majority",
		"p q r:p s:q":                           "p majority, q majority",
		"a b c r:a s:b t:c":                     "",
		"a b c r:a s~:b t-:c":                   "b election:b, c copy:c",
		"a@x b@x c@y r:a@y s:b@x t:c@z":         "@x majority copy:b",
		"a*@x b@x c@x r*:a@y s*:b@z t:c@y":      "",
		"p*/a w*/a x*/a s:p/b":                  "p election:p, x copy:x",
		"p* r*:p s*:p":                          "",
		"p*@x r*:p@y w*@z":                      "",
		"p*@x r*:p@y w*@y":                      "@y majority",
		"p*@x r*:p@x s~:p@y w*@z":               "@x majority election:p",
		"p* r*:p w*-":                           "p majority, r majority",
		"p* r*:p w*!":                           "p majority, r majority",
		"p* r*-:p w*-":                          "p copy:p",
		"p*^ r*:p s*:p":                         "p majority",
		"p*@x r*:p@x s*:p@y t*:p@y w*@z u:p@z ": "",
	} {
		var got []string
		for _, r := range layoutOf(layout).Risks() {
			text := r.Node
			if r.Zone != "" {
				text = "@" + r.Zone
			}
			if r.Majority {
				text += " majority"
			}
			for _, id := range r.OnlyCopy {
				text += " copy:" + id
			}
			for _, id := range r.NotPromotable {
				text += " election:" + id
			}
			got = append(got, text)
		}
		require.Equal(t, want, strings.Join(got, ", "), layout)
	}
}

func TestVoterFindings(t *testing.T) {
	for layout, want := range map[string]string{
		"p* r*:p w*-":       "unreachable: w. A majority is left",
		"p* r*-:p w*-":      "unreachable: r w. No majority is left",
		"p* r*:p s*:p w":    "These witnesses have no vote: w.",
		"p*^ r*:p s*:p w":   "",
		"p*^ r*:p s*:p w^-": "No majority is left",
		"a b c r-:a":        "",
	} {
		found := layoutOf(layout).Findings()
		if want == "" {
			require.Empty(t, found, layout)
			continue
		}
		require.Len(t, found, 1, layout)
		require.Contains(t, strings.ToLower(found[0].Text), strings.ToLower(want))
	}
	changing, aboutToStop := layoutOf("p*^ r*:p s*:p"), layoutOf("p* r*:p s*:p")
	aboutToStop.Wanted = 0
	for _, stuck := range []*Layout{changing, aboutToStop} {
		stuck.WaitsFor = "node s to respond"
		require.Equal(t, []Finding{{VotersWaiting, true, "a change of the voters is waiting for node s to respond.", ""}}, stuck.Findings())
	}
}
