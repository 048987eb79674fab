package cli

import (
	"strconv"

	"clusternode/slots"
)

var infoVerb = verb{
	name: "info", args: "HOST:PORT", least: 1, most: 2,
	summary: "Show the keys, slots and replicas of each primary",
	story:   `Prints the number of keys, slots and replicas of each primary.`,
	example: "clusternode cluster info 7000\n" +
		"clusternode cluster info 7000 --json",
	run: runInfo,
}

type infoResult struct {
	Primaries   []nodeReport `json:"primaries"`
	Keys        int          `json:"keys"`
	KeysPerSlot float64      `json:"keys_per_slot"`
}

func runInfo(s *session) (any, error) {
	v, err := s.look(s.target())
	if err != nil {
		return nil, err
	}
	defer v.close()
	result := infoResult{Primaries: []nodeReport{}}
	var rows [][]string
	for _, r := range v.report() {
		if r.Role != "primary" || !r.Answers {
			continue
		}
		result.Primaries = append(result.Primaries, r)
		result.Keys += r.Keys
		rows = append(rows, []string{r.Address, shortID(r.ID), strconv.Itoa(r.Keys), strconv.Itoa(r.SlotCount), strconv.Itoa(r.Replicas)})
	}
	result.KeysPerSlot = float64(result.Keys) / slots.Count
	s.out.table("PRIMARY ID KEYS SLOTS REPLICAS", rows)
	s.out.okf("%s in %s, %.2f keys per slot on average.", count(result.Keys, "key"), count(len(rows), "primary node"), result.KeysPerSlot)
	for _, n := range v.nodes {
		if n.err != nil {
			s.out.problem(n.err.Error())
			err = n.err
		}
	}
	return result, err
}
