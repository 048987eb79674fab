package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"clusternode/internal/admin/reshard"
	"clusternode/internal/admin/topology"
	"clusternode/internal/command/errtext"
	"clusternode/migration"
)

var reshardSubcommand = subcommand{
	name: "reshard", args: "HOST:PORT", least: 1, most: 2,
	summary: "Migrate slots and their keys to a primary",
	description: `Migrates slots and their keys to a primary while clients are served. Specify a
node by its ID, an ID prefix or HOST:PORT. --from takes a comma-separated list
of nodes, or "all". It prompts for --from, --to and --slots if they are
missing.`,
	example: "clusternode cluster reshard 7000 --from all --to 10.0.0.4:7000 --slots 4096",
	options: []string{"from", "to", "slots", "yes", "timeout", "key-by-key", "pipeline", "replace"},
	run:     runReshard,
}

func runReshard(s *session) (any, error) {
	if _, err := parseSlotCount(s.o.slots); err != nil && s.given("slots") {
		return nil, err
	}
	v, err := s.lookServed()
	if err != nil {
		return nil, err
	}
	defer v.Close()
	if err := v.CheckManual("To change the number of shards, run:", "--shards", "N"); err != nil {
		return nil, err
	}
	if err := v.CheckRegionsSteady(); err != nil {
		return nil, err
	}
	nodes := v.SlotHolders()
	if s.o.from == "" || s.o.to == "" || s.o.slots == "" {
		s.printNodes(v)
	}
	n, err := s.wantedSlots()
	if err != nil {
		return nil, err
	}
	to, err := s.wantedTarget(v, nodes)
	if err != nil {
		return nil, err
	}
	from, err := s.wantedSources(v, nodes, to)
	if err != nil {
		return nil, err
	}
	have := 0
	for _, f := range from {
		have += nodes[f].Slots.Len()
	}
	if n > have {
		return nil, fmt.Errorf("cannot migrate %s, because the source nodes own only %d: lower --slots or add nodes to --from", errtext.Count(n, "slot"), have)
	}
	moves := migration.Reshard(topology.SlotsOf(nodes), from, to, n)
	planned, err := s.planMoves(nodes, moves)
	if err != nil {
		return nil, err
	}
	if err := s.confirmFor(v, "Migrate these slots?"); err != nil {
		return nil, err
	}
	return s.migrateSlots(v, planned)
}

// reshardOptions returns the options of the subcommands that migrate slots.
func (s *session) reshardOptions() reshard.Options {
	return reshard.Options{
		KeyByKey: s.o.keyByKey, Replace: s.o.replace, Pipeline: s.o.pipeline, Timeout: s.o.timeout,
		Progress: s.startProgress, Note: s.out.sayf,
	}
}

// planMoves checks the moves, and prints them with their numbers of keys.
func (s *session) planMoves(nodes []*topology.Node, moves []migration.Move) ([]reshard.Move, error) {
	planned, err := reshard.Plan(nodes, moves, s.reshardOptions())
	if err != nil {
		return planned, err
	}
	var rows [][]string
	for _, m := range planned {
		rows = append(rows, []string{
			m.Source.Names.Brief(m.Source.ID, m.From), m.Target.Names.Brief(m.Target.ID, m.To),
			strconv.Itoa(m.Count), strconv.Itoa(m.Keys), topology.Abridged(m.Slots),
		})
	}
	s.out.table("FROM TO SLOTS KEYS RANGES", rows)
	return planned, nil
}

// migrateSlots runs the planned moves, and prints their progress and their result.
func (s *session) migrateSlots(v *topology.View, planned []reshard.Move) (reshard.Result, error) {
	result, err := reshard.Run(&s.Access, v, planned, s.reshardOptions())
	if err == nil {
		s.out.okf("Migrated %s with %s.", errtext.Count(result.Slots, "slot"), errtext.Count(result.Keys, "key"))
	}
	return result, err
}

// answer asks for what no option has said.
func (s *session) answer(given, question string) (string, error) {
	if given != "" {
		return given, nil
	}
	s.out.prompt(question + " ")
	s.asked = true
	text, _ := s.readLine() // the end of the input is an empty answer
	if text = strings.TrimSpace(text); text == "" {
		return "", topology.Usagef("no value was entered for: %s", question)
	}
	return text, nil
}

func (s *session) wantedSlots() (int, error) {
	text, err := s.answer(s.o.slots, "Number of slots to migrate (--slots):")
	if err != nil {
		return 0, err
	}
	return parseSlotCount(text)
}

func parseSlotCount(text string) (int, error) {
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 {
		return 0, topology.Usagef("invalid number of slots %q: must be an integer of at least 1", text)
	}
	return n, nil
}

func (s *session) wantedTarget(v *topology.View, nodes []*topology.Node) (int, error) {
	name, err := s.answer(s.o.to, "Target primary (--to):")
	if err != nil {
		return 0, err
	}
	return s.primaryCalled(v, nodes, name)
}

func (s *session) wantedSources(v *topology.View, nodes []*topology.Node, to int) (from []int, err error) {
	names, err := s.answer(s.o.from, `Source primaries, comma-separated, or "all" (--from):`)
	if err != nil {
		return nil, err
	}
	if names == "all" {
		for i := range nodes {
			if i != to {
				from = append(from, i)
			}
		}
		return from, nil
	}
	for name := range strings.SplitSeq(names, ",") {
		i, err := s.primaryCalled(v, nodes, strings.TrimSpace(name))
		switch {
		case err != nil:
			return nil, err
		case i == to:
			return nil, fmt.Errorf("%s cannot be both a source and the target: remove it from --from", nodes[i].Addr)
		case !slices.Contains(from, i):
			from = append(from, i)
		}
	}
	return from, nil
}

// primaryCalled finds a primary among nodes.
func (s *session) primaryCalled(v *topology.View, nodes []*topology.Node, name string) (int, error) {
	n, err := s.Find(v, name)
	if err != nil {
		return 0, err
	}
	if n.Witness {
		return 0, witnessError(n)
	}
	at := slices.Index(nodes, n)
	if at < 0 && !n.Replica() {
		return 0, cmp.Or(n.Err, n.CheckTarget(false)) // It is unreachable, or an empty standby.
	}
	if at < 0 {
		return 0, fmt.Errorf("%s is a replica: specify its primary, %s", n.Addr, v.NameOf(n.Primary))
	}
	return at, nil
}
