package setup

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"clusternode/config"
	"clusternode/internal/encoding/safetext"
	"clusternode/resp"
)

// lines are lines of a configuration file.
type lines []string

// split returns the canonical name of a line's directive, and its arguments. The name is "" for a comment.
func split(line string) (name string, args []string) {
	words, _ := resp.SplitWords([]byte(line), nil) // config.Load reports unbalanced quotes
	if len(words) == 0 || strings.HasPrefix(string(words[0]), "#") {
		return "", nil
	}
	name = strings.ToLower(string(words[0]))
	if d := config.Lookup(name); d != nil {
		name = d.Name
	}
	for _, word := range words[1:] {
		args = append(args, string(word))
	}
	return name, args
}

func nameOf(line string) string {
	name, _ := split(line)
	return name
}

// line formats a directive, with quotes only where the value needs them.
func line(name, value string) string {
	if quoted := config.Quote(value); quoted != `"`+value+`"` || value == "" || strings.ContainsAny(value, " '") {
		value = quoted
	}
	return name + " " + value
}

// value returns the arguments of the last line of a directive, or "".
func (l lines) value(directive string) string {
	for _, line := range slices.Backward(l) {
		if name, args := split(line); name == directive {
			return strings.Join(args, " ")
		}
	}
	return ""
}

func (l lines) has(directive string) bool {
	return slices.ContainsFunc(l, func(line string) bool { return nameOf(line) == directive })
}

// without leaves out the directives that others has.
func (l lines) without(others lines) lines {
	return slices.DeleteFunc(slices.Clone(l), func(line string) bool { return nameOf(line) != "" && others.has(nameOf(line)) })
}

// with replaces or adds the directives of others.
func (l lines) with(others lines) lines { return append(l.without(others), others...) }

func (l lines) text() string { return strings.Join(l, "\n") + "\n" }

// reserved are the directives that Options.Directives must not have, by the reason.
var reserved = map[string][]string{
	"give each node as HOST:PORT":                          {"port", "tls-port", "cluster-port", "cluster-seeds", "cluster-announce-ip", "cluster-announce-hostname", "cluster-announce-human-nodename"},
	"the set-up has only TLS ports, so use proxy-tls-port": {"proxy-port"},
	"use --shards and --replicas":                          {"cluster-shards", "cluster-replicas"},
	"use --region":                                         {"cluster-region", activeRegionDirective},
	"init generates the secrets":                           {"requirepass", "masterauth", "masteruser", "cluster-secret"},
	"init generates the certificates":                      {"tls-cert-file", "tls-key-file", "tls-ca-cert-file"},
	"the set-up and its profile need it":                   {"cluster-enabled", "cluster-autopilot", "cluster-witness", "tls-cluster", "tls-replication", "tls-auth-clients"},
}

// chosen returns the directives that the options ask for.
func (o *Options) chosen() (lines, error) {
	for _, text := range o.Directives {
		name := nameOf(text)
		if name == "" || strings.ContainsFunc(text, unicode.IsControl) {
			return nil, errors.New("--set takes one line with a directive and its value, such as 'maxmemory 4gb'")
		}
		for reason, names := range reserved {
			if slices.Contains(names, name) {
				return nil, fmt.Errorf("cannot set %s: %s", name, reason)
			}
		}
	}
	var chosen lines
	if o.Cache {
		chosen = forCache
	}
	if o.Compress {
		chosen = chosen.with(lines{"value-compression yes"})
	}
	if o.Archive != "" {
		chosen = chosen.with(lines{line("archive-url", o.Archive)})
	}
	if o.Shards != nil {
		chosen = chosen.with(lines{"cluster-shards " + strconv.Itoa(*o.Shards)})
	}
	if o.Replicas != nil {
		chosen = chosen.with(lines{"cluster-replicas " + strconv.Itoa(*o.Replicas)})
	}
	return chosen.with(o.Directives), nil
}

// size returns the shards and the replicas per shard of a new cluster. Nodes that are left over are spares.
func (o *Options) size() (shards, replicas int, err error) {
	nodes, where := len(InRegion(o.Nodes, o.activeRegion())), ""
	if o.activeRegion() != "" {
		where = " in the active region " + o.activeRegion()
	}
	switch {
	case nodes < minNodes:
		return 0, 0, fmt.Errorf("a cluster needs at least %d nodes%s to fail over, but the command names %d. Several can share a host, as in HOST:6379 HOST:6380", minNodes, where, nodes)
	case o.Replicas != nil:
		replicas = *o.Replicas
	case o.Shards != nil:
		replicas = min(max(nodes / *o.Shards - 1, 1), 2)
	case nodes == minNodes:
		replicas = 2
	default:
		replicas = 1
	}
	shards = max(nodes/(1+replicas), 1)
	if o.Shards != nil {
		shards = *o.Shards
	}
	if need := shards * (1 + replicas); need > nodes {
		return 0, 0, fmt.Errorf("--shards %d and --replicas %d need %d nodes%s, but the command names %d", shards, replicas, need, where, nodes)
	}
	return shards, replicas, nil
}

// newTemplate returns the directives that all nodes of a new cluster have, with a new cluster-secret.
func (o *Options) newTemplate(chosen lines) (lines, error) {
	shards, replicas, err := o.size()
	if err != nil {
		return nil, err
	}
	template := lines{"cluster-enabled yes", "cluster-shards " + strconv.Itoa(shards), "cluster-replicas " + strconv.Itoa(replicas)}
	template = append(template, "cluster-voters 5") // three, until there are five nodes
	for _, p := range Recommended() {
		template = append(template, line(p.Name, p.Value))
	}
	if replicas > 1 && template.with(chosen).synchronous() {
		template = append(template, "cluster-min-in-sync-replicas 1")
	}
	// All nodes get the same share, because any two of them may hold the same shard.
	share := func(percent float64) string {
		return strconv.FormatFloat(math.Floor(percent*1000/float64(mostPerMachine(o.Nodes)))/1000, 'f', -1, 64) + "%"
	}
	if !chosen.has("maxmemory") { // A backlog of this size might fill a limit that the user has chosen.
		template = append(template, "maxmemory "+share(template.with(chosen).machinePercent()), "repl-backlog-size "+share(backlogPercent))
	}
	if active := o.activeRegion(); active != "" {
		backlog := cmp.Or(regionalBacklog(template.with(chosen).value("maxmemory")), share(template.with(chosen).machinePercent()/10))
		template = template.with(lines{"repl-backlog-size " + backlog, line(activeRegionDirective, active)})
	}
	template = append(template, tlsEverywhere...).with(chosen)
	return append(template, line("cluster-secret", rand.Text())), nil
}

// machinePercent is MemoryPercent for these directives.
func (l lines) machinePercent() float64 {
	if strings.EqualFold(l.value("repl-diskless-load"), "swapdb") {
		return swapdbPercent
	}
	return MemoryPercent
}

func (l lines) synchronous() bool { return strings.EqualFold(l.value("cluster-durability"), "sync") }

// check returns an error if a node would refuse the directives, and the warnings that it would log.
func (l lines) check() (warnings []string, err error) {
	var portable lines
	if l.has(activeRegionDirective) { // It needs a directive that only the file of each node has.
		portable = lines{line("cluster-region", l.value(activeRegionDirective))}
	}
	for _, text := range l {
		name, args := split(text)
		// Loading would look for these files, or create them, on this machine.
		if len(args) != 1 || args[0] == "" || !slices.Contains([]string{"dir", "logfile", "include"}, name) {
			portable = append(portable, strings.ReplaceAll(text, "{config-dir}", "/"))
		}
	}
	warnings, err = config.New().Load([]string{"-"}, strings.NewReader(append(portable, "cluster-autopilot join").text()))
	if invalid, ok := errors.AsType[*config.FileError](err); ok {
		return nil, fmt.Errorf("invalid directive %s: %s", safetext.Line(invalid.Directive), invalid.Reason)
	}
	return warnings, err
}

// nodeConf is what differs between the configuration files of one run.
type nodeConf struct {
	template  lines
	autopilot string // once or join
	nodes     []Node
	roster    *Roster // nil unless a member has answered
	secrets   secrets
	token     []byte // for metrics-token-file; nil in a directory of 0.6.0 or older
}

// membership says how a node finds the cluster.
func (c nodeConf) membership(n Node) lines {
	nodes := c.nodes
	if c.roster != nil {
		nodes = c.roster.seedsFor(n, nodes)
	}
	var seeds []string
	for _, seed := range nodes {
		seeds = append(seeds, seed.Addr())
	}
	return lines{"cluster-autopilot " + c.autopilot, line("cluster-seeds", strings.Join(seeds, " "))}
}

func (c nodeConf) secretLines() lines {
	return lines{
		line("requirepass", c.secrets.password),
		line("masterauth", c.secrets.password),
		line("cluster-secret", c.secrets.cluster),
	}
}

// text returns a node's clusternode.conf.
func (c nodeConf) text(n Node) string {
	own := lines{
		"# This node. {config-dir} is the directory of this file.",
		"dir {config-dir}/data",
		"bind " + n.bind(),
	}
	for _, p := range portOffsets {
		if p.directive != "cluster-port" { // That is the default.
			own = append(own, p.directive+" "+strconv.Itoa(n.Port+p.offset))
		}
	}
	if n.hasDNSName() {
		own = append(own, "cluster-announce-hostname "+n.Host, "cluster-preferred-endpoint-type hostname")
	} else {
		own = append(own, "cluster-announce-ip "+n.Host)
	}
	own = append(own, "cluster-announce-human-nodename "+n.Name())
	if n.Zone != "" {
		own = append(own, line("availability-zone", n.Zone))
	}
	if n.Region != "" {
		own = append(own, line("cluster-region", n.Region))
	}
	own = append(own,
		"tls-cert-file {config-dir}/"+nodeCertFile,
		"tls-key-file {config-dir}/"+nodeKeyFile,
		"tls-ca-cert-file {config-dir}/"+caCertFile)
	if c.token != nil {
		own = append(own, "metrics-token-file {config-dir}/"+tokenFile)
	}
	own = append(own, c.membership(n)...)
	secrets := append(lines{"", "# Secrets"}, c.secretLines()...)
	return slices.Concat(own.without(c.template), lines{"", "# All nodes"}, c.template.without(secrets), secrets).text()
}

// bind returns the addresses on which the node listens.
func (n Node) bind() string {
	switch {
	case n.Host == "localhost":
		return "127.0.0.1 -::1"
	case n.Local():
		return n.Host
	case n.hasDNSName(): // On its own host, a name often stands for a loopback address.
		return "* -::*"
	}
	return n.Host + " 127.0.0.1" // for clusternode health
}
