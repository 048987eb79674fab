package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"clusternode/internal/admin/cmdhelp"
	"clusternode/internal/admin/setup"
	"clusternode/internal/encoding/safetext"
)

func initCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "init --out DIR [option ...] HOST[:PORT] ...",
		Short: "write the files of a secure cluster",
		Long: `Writes a folder for each node, with its configuration, certificate and secrets,
and prints how to start it. The nodes form a cluster with the autopilot,
synchronous replication, an AOF, TLS, shared users, the proxy and search. Their
memory limit follows from each machine. DIR/profile gives the tools access.

Name at least three nodes, all by IP address or all by host name. PORT (default
6379) is for cluster clients. The proxy uses PORT + 1000, metrics PORT + 2000,
the dashboard PORT + 3000 and the cluster bus PORT + 10000. Nodes on one host
can have consecutive ports. Each shard gets one replica, or two if there are
three nodes. With two or more, a write needs two copies. With one, a primary
whose replica is down has the only copy of new writes.

With --region, the first region is the active one, and its nodes decide the
size. Each other region is a standby, and needs a node per shard. To add one to
a cluster without regions, name the existing hosts after the first --region.

If DIR has a cluster already, the nodes that have no folder there are added to
it. They get their secrets from a running node. A named node that has a folder
and is down gets the current secrets, seeds and template, to rebuild its host.
--renew replaces the certificates of the named nodes, or of all, and keeps their
keys. See docs/start/production.md.

The exit status is 0 on success, 1 if the files could not be written, and 2 if
the command line is invalid.`,
		Example: `clusternode init --out prod 10.0.0.{1..6}
clusternode init --out prod --archive s3://bucket/prefix db{1..6}.internal
clusternode init --out prod --zone a a1 a2 --zone b b1 b2 --zone c c1 c2
clusternode init --out prod --region east e{1..6} --region west w{1..6}
clusternode init --out prod --cache 127.0.0.1:{7000..7005}
clusternode init --out prod 10.0.0.7 10.0.0.8
clusternode init --out prod --renew`,
	}
	c.Flags().AddGoFlagSet(initFlags(new(initOptions)))
	return c
}

// initOptions is the command line of init.
type initOptions struct {
	setup.Options
	renew bool

	zone     string // of the hosts that follow
	zoneUsed bool

	region     string // likewise
	regionUsed bool
}

func initFlags(o *initOptions) *flag.FlagSet {
	f := flag.NewFlagSet("init", flag.ContinueOnError)
	f.SetOutput(io.Discard)
	f.StringVar(&o.Dir, "out", "", "write to `DIR`, and keep it for later runs")
	f.Func("archive", "back up continuously to this s3:// or file:// `URL`", func(url string) error {
		o.Archive = url
		return notEmpty(url)
	})
	f.BoolVar(&o.Cache, "cache", false, "set up a cache: eviction, asynchronous replication and no persistence")
	f.BoolVar(&o.Compress, "value-compression", false, "compress idle values in memory")
	f.Func("shards", "form `N` shards (default: as many as the nodes allow)", countTo(&o.Shards, 1, 16384))
	f.Func("replicas", "give each shard `N` replicas", countTo(&o.Replicas, 0, 31))
	f.Func("zone", "the hosts that follow are in the availability zone `NAME`", o.setZone)
	f.Func("region", "the hosts that follow are in the region `NAME`; the first is active", o.setRegion)
	f.Func("san", "add a `NAME` or address, such as a load balancer's, to the certificates; may be repeated", o.addName)
	f.Func("set", "give all nodes this `DIRECTIVE`, such as 'maxmemory 4gb'; may be repeated", func(line string) error {
		o.Directives = append(o.Directives, strings.TrimSpace(line))
		return nil
	})
	f.BoolVar(&o.renew, "renew", false, "renew the certificates")
	return f
}

// notEmpty catches an unset shell variable.
func notEmpty(value string) error {
	if value == "" {
		return errors.New("it is empty")
	}
	return nil
}

func countTo(target **int, least, most int) func(string) error {
	return func(text string) error {
		n, err := strconv.Atoi(text)
		if err != nil || n < least || n > most {
			return fmt.Errorf("it must be an integer from %d to %d", least, most)
		}
		*target = &n
		return nil
	}
}

var errUnusedZone = errors.New("--zone must come before the hosts that are in the zone")

func (o *initOptions) setZone(name string) error {
	if o.zone != "" && !o.zoneUsed {
		return errUnusedZone
	}
	o.zone, o.zoneUsed = name, false
	return notEmpty(name)
}

var errUnusedRegion = errors.New("--region must come before the hosts that are in the region")

func (o *initOptions) setRegion(name string) error {
	if o.region != "" && !o.regionUsed {
		return errUnusedRegion
	}
	if o.zoneUsed { // A zone ends with its region.
		o.zone = ""
	}
	o.region, o.regionUsed = name, false
	return notEmpty(name)
}

func (o *initOptions) addName(text string) error {
	name, err := setup.ParseHost(text)
	o.Names = append(o.Names, name)
	return err
}

// parseInit accepts options before, between and after the hosts.
func parseInit(args []string) (o initOptions, err error) {
	f := initFlags(&o)
	for {
		if err := f.Parse(args); err != nil {
			return o, err
		}
		if f.NArg() == 0 {
			return o, o.check()
		}
		if o.Compress && (f.Arg(0) == "yes" || f.Arg(0) == "no") { // It would count as a host.
			return o, errors.New("--value-compression takes no value")
		}
		n, err := setup.ParseNode(f.Arg(0))
		if err != nil {
			return o, err
		}
		n.Zone, o.zoneUsed = o.zone, true
		n.Region, o.regionUsed = o.region, true
		o.Nodes, args = append(o.Nodes, n), f.Args()[1:]
	}
}

func (o *initOptions) check() error {
	describesCluster := o.Cache || o.Archive != "" || o.Shards != nil || o.Replicas != nil || len(o.Directives) > 0 || o.zone != "" || o.region != ""
	switch {
	case o.Dir == "":
		return errors.New("--out DIR is required")
	case o.renew && (describesCluster || o.Compress):
		return errors.New("--renew takes only --out, --san and hosts")
	case !o.renew && len(o.Nodes) == 0:
		return errors.New("name the hosts of the nodes")
	case o.zone != "" && !o.zoneUsed:
		return errUnusedZone
	case o.region != "" && !o.regionUsed:
		return errUnusedRegion
	}
	return nil
}

// runInit is the subcommand init. It returns the exit status.
func runInit(args []string, stdout, stderr io.Writer) int {
	o, err := parseInit(args)
	if errors.Is(err, flag.ErrHelp) {
		fmt.Fprint(stdout, cmdhelp.Text(initCommand()))
		return 0
	}
	if err != nil {
		fmt.Fprintf(stderr, "clusternode init: %s\n%s\n", safetext.Line(safetext.HideCredentials(err.Error())), cmdhelp.Usage(initCommand()))
		return 2
	}
	var r *setup.Result
	if o.renew {
		r, err = setup.Renew(o.Dir, o.Nodes, o.Names)
	} else {
		r, err = setup.Write(context.Background(), o.Options)
	}
	if err != nil {
		fmt.Fprintf(stderr, "clusternode init: %s\n", safetext.Line(err.Error()))
		return 1
	}
	for _, warning := range r.Warnings {
		fmt.Fprintf(stderr, "Warning: %s\n", safetext.Line(warning))
	}
	steps := nextSteps{Result: r, dir: o.Dir}
	if o.renew {
		steps.afterRenewal()
	} else {
		steps.afterWrite()
	}
	fmt.Fprint(stdout, safetext.Lines(steps.text.String()))
	return 0
}
