package cli

import (
	"strconv"

	"clusternode/internal/admin/topology"
	"clusternode/internal/command/errtext"
	"clusternode/slots"
)

var infoSubcommand = subcommand{
	name: "info", args: "HOST:PORT", least: 1, most: 2,
	summary:     "Show the keys, slots and replicas of each primary",
	description: `Prints the number of keys, slots and replicas of each primary.`,
	example: "clusternode cluster info 7000\n" +
		"clusternode cluster info 7000 --json",
	run: inspecting(runInfo),
}

type infoResult struct {
	Primaries   []topology.NodeReport `json:"primaries"`
	Keys        int                   `json:"keys"`
	KeysPerSlot float64               `json:"keys_per_slot"`
}

func runInfo(s *inspection) (any, error) {
	v, err := s.Look(s.addr)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	result := infoResult{Primaries: []topology.NodeReport{}}
	var rows [][]string
	for _, r := range v.Reports() {
		if r.Role != "primary" || !r.Answers {
			continue
		}
		result.Primaries = append(result.Primaries, r)
		result.Keys += r.Keys
		rows = append(rows, []string{r.Label(), topology.ShortID(r.ID), strconv.Itoa(r.Keys), strconv.Itoa(r.SlotCount), strconv.Itoa(r.Replicas)})
	}
	result.KeysPerSlot = float64(result.Keys) / slots.Count
	s.out.table("PRIMARY ID KEYS SLOTS REPLICAS", rows)
	s.out.okf("%s in %s, %.2f keys per slot on average.", errtext.Count(result.Keys, "key"), errtext.Count(len(rows), "primary node"), result.KeysPerSlot)
	for _, n := range v.Nodes {
		if n.Err != nil {
			s.out.problem(n.Err.Error())
			err = n.Err
		}
	}
	return result, err
}
