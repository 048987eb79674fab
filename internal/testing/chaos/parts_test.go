package chaos

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRuleset(t *testing.T) {
	require.Equal(t, `add table ip rules
delete table ip rules
table ip rules {
	chain between {
		type filter hook forward priority 0
		ip saddr { 1 } ip daddr { 2, 3, 4 } drop
		ip saddr { 2 } ip daddr { 1, 3, 4 } drop
		ip saddr { 3, 4 } ip daddr { 1, 2 } drop
		ip saddr { 5, 6 } ip daddr { 5, 6 } numgen random mod 100 < 30 drop
	}
}
`, ruleset("rules", append(between([][]string{{"1"}, {"2"}, {"3", "4"}, {}}), loss{from: []string{"5", "6"}, to: []string{"5", "6"}, percent: 30})))
}

func TestParseMembers(t *testing.T) {
	members, err := parseMembers("07c3 10.77.1.2:6379@16379 myself,master - 0 0 4 connected 0-5460 5462\n" +
		"67ed 10.77.2.2:6379@16379,name slave,fail? 07c3 0 1426238316232 4 connected\n")
	require.NoError(t, err)
	require.Equal(t, []member{
		{addr: "10.77.1.2:6379", flags: []string{"myself", "master"}, epoch: 4, slots: "0-5460 5462"},
		{addr: "10.77.2.2:6379", flags: []string{"slave", "fail?"}, epoch: 4},
	}, members)
	_, err = parseMembers("ERR This instance has cluster support disabled")
	require.Error(t, err)
}

// TestScript: a seed is a story.
func TestScript(t *testing.T) {
	tell := func(seed uint64) (story []string) {
		s := NewScript(seed)
		for range 20 {
			scene, shard := s.Next(3)
			story = append(story, scene.Name+" "+string(rune('a'+shard)))
		}
		return story
	}
	require.Equal(t, tell(1), tell(1))
	require.NotEqual(t, tell(1), tell(2))
}
