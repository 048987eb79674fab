package cli

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"clusternode/internal/admin/assess"
	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/command/errtext"
)

var assessSubcommand = subcommand{
	name: "assess", args: "SOURCE", least: 1, most: 2,
	summary: "Check whether a Redis server or cluster can move here",
	description: `Reports the commands, types, modules, indexes and settings of the source that
clusternode lacks or treats differently, whether the application needs a pinned
tenant, the memory that the data will take, a size for the new cluster, and the
commands for the move. It also lists what it could not find out.

SOURCE is HOST:PORT or a URL of a standalone primary, or of any node of a
cluster. It may be Redis, Valkey or a managed service. The connection options
apply to it, and no profile is used.

It only reads, and prints no values. It asks for the type and size of each key
at a limited rate, and reads a sample of the values. MONITOR slows a busy server
down, so it runs only with --monitor.

The exit status is 1 if the move or the application would fail.`,
	example: "clusternode cluster assess old.example:6379 --askpass\n" +
		"clusternode cluster assess rediss://old.example:6380 --monitor 60s --json",
	options: []string{"monitor", "rate", "timeout"},
	means: map[string][2]string{
		"rate":    {"KEYS", fmt.Sprintf("keys to scan per second on each primary; 0 for no limit (default %d)", assess.DefaultRate)},
		"timeout": {"MILLISECONDS", fmt.Sprintf("end the scan after this time, and estimate the rest (default %d)", assess.DefaultScanTime.Milliseconds())},
	},
	withoutProfile: true,
	run:            inspecting(runAssess),
}

func runAssess(s *inspection) (any, error) {
	if s.o.monitor > assess.MaxMonitor {
		return nil, topology.Usagef("--monitor must be at most %.0f minutes", assess.MaxMonitor.Minutes())
	}
	o := assess.Options{
		Source: s.addr, Monitor: s.o.monitor, Rate: s.o.rate,
		SourceFlags: sourceFlags(&options{fromWho: s.o.who, fromTLS: s.o.tls}),
		Progress: func(total int) (func(int), func()) {
			p := newProgress(s.out, total)
			return func(keys int) { p.add(keys, "Scanning") }, p.end
		},
	}
	if s.o.has("timeout") {
		o.ScanTime = s.o.timeout
	}
	if o.Monitor > 0 {
		s.out.sayf("Watching MONITOR for up to %v ...", o.Monitor)
	}
	s.Who.Advise = explainWithoutProfile
	report, err := assess.Assess(s.Access, o)
	if err != nil {
		return nil, err
	}
	assessPrinter{report, s.out}.print()
	if !report.OK {
		return report, errors.New("the source cannot move as it is: resolve the problems that are reported")
	}
	return report, nil
}

// explainWithoutProfile is explain for a subcommand that takes no profile.
func explainWithoutProfile(err error) error {
	err = explain(err)
	if reply, ok := errors.AsType[*client.ReplyError](err); ok {
		return &client.ReplyError{Addr: reply.Addr, Text: strings.TrimSuffix(reply.Text, ", or use --profile")}
	}
	return err
}

// syncWarnings returns what assess would warn of.
func syncWarnings(a *topology.Access, o *options, target string, sourceWho client.Credentials) []string {
	return assess.Warnings(a, assess.Move{Source: o.from, Target: target, SourceWho: sourceWho, Tenant: o.scope.Tenant, Databases: o.databases})
}

type assessPrinter struct {
	*assess.Report
	out *printer
}

func (p assessPrinter) print() {
	shape := "standalone"
	if p.Source.Cluster {
		shape = "a cluster of " + errtext.Count(p.Source.Shards, "shard")
	}
	p.out.sayf("Source: %s %s, %s, with %s.", p.Source.Server, p.Source.Version, shape, errtext.Count(int(p.Source.Keys), "key"))
	p.printFindings()
	p.out.sayf("\nPinned tenant needed: %s. %s", p.Placement.Pinned, p.Placement.Reason)
	if watched := p.Placement.MonitoredMillis; watched > 0 {
		p.out.sayf("MONITOR showed %s in %.1f seconds.", errtext.Count(int(p.Placement.Monitored), "command"), float64(watched)/1000)
	}
	p.printMemory()
	p.out.sayf("\nSync will copy with: %s.", p.Method)
	for i, step := range p.Steps {
		if step.Command == "" {
			p.out.sayf("%d. %s.", i+1, step.Description)
			continue
		}
		p.out.sayf("%d. %s:", i+1, step.Description)
		p.out.verbatim(topology.CommandIndent + step.Command)
	}
	if len(p.Unknown) > 0 {
		p.out.sayf("\nWhat could not be found out:")
	}
	for _, gap := range p.Unknown {
		p.out.sayf("- %s%s: %s. %s", strings.ToUpper(gap.What[:1]), gap.What[1:], gap.Reason, gap.Advice)
	}
}

func (p assessPrinter) printFindings() {
	p.out.verbatim("")
	if p.OK && len(p.Unknown) > 0 {
		p.out.okf("Nothing was found that prevents the move, but some things could not be checked. They are listed at the end.")
	} else if p.OK {
		p.out.okf("Nothing was found that prevents the move.")
	}
	for _, f := range p.Findings {
		switch f.Severity {
		case assess.Problem:
			p.out.problem(f.Message)
		case assess.Warning:
			p.out.warning(f.Message)
		case assess.Note:
			p.out.sayf("[NOTE] %s", f.Message)
		}
	}
}

func (p assessPrinter) printMemory() {
	m, size := p.Memory, p.Size
	text := "\nMemory in clusternode: about " + topology.FormatBytes(m.Bytes)
	if !m.Reliable {
		text += ", which may be off by more than 15%"
	}
	text += fmt.Sprintf(", from a scan of %s and a sample of %d.", errtext.Count(int(m.ScannedKeys), "key"), m.MeasuredKeys)
	if p.Source.UsedMemory > 0 {
		text += " The source uses " + topology.FormatBytes(p.Source.UsedMemory) + "."
	}
	var rows [][]string
	for _, t := range m.Types {
		rows = append(rows, []string{t.Type, strconv.FormatInt(t.Keys, 10), topology.FormatBytes(t.Bytes)})
	}
	if m.Correction > 0 {
		rows = append(rows, []string{"(not scanned)", "-", topology.FormatBytes(m.Correction)})
	}
	if m.IndexBytes > 0 {
		rows = append(rows, []string{"(search indexes)", "-", topology.FormatBytes(m.IndexBytes)})
	}
	p.out.sayf("%s", text)
	if len(rows) > 0 {
		p.out.table("TYPE KEYS MEMORY", rows)
		p.out.sayf("The largest scanned key takes %s, and the largest hash slot %s.", topology.FormatBytes(m.LargestKey), topology.FormatBytes(m.LargestSlot))
	}
	p.out.sayf("\nSuggested size: %s on %d hosts with %d GiB of memory each. A node then has a maxmemory of %s, and up to %s of data.",
		errtext.Count(size.Shards, "shard"), size.Hosts, size.HostMemory>>30, topology.FormatBytes(size.MaxMemory), topology.FormatBytes(size.ShardData))
	printCompression(p.out, m.Compression, m.Bytes-m.IndexBytes,
		"The suggested size does not count on that. To use it, add --value-compression to init.")
}
