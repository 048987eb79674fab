package datasync

import (
	"fmt"
	"math"
	"slices"
	"strconv"

	"clusternode/internal/admin/allowed"
	"clusternode/internal/admin/client"
)

// requireCommands fails if a node forbids one of the commands. They must have no effect. Most have an invalid
// argument, which a node checks only after the name and the permissions.
func requireCommands(c *client.Conn, commands ...[]string) error {
	return c.Retry(func() error {
		replies, err := c.Exchange(client.Timeout, commands)
		for i, v := range replies {
			if client.IsTemporaryReply(v.Str) {
				return c.Refused(v.Str)
			}
			if v.IsError() && client.IsForbidden(v.Str) {
				name := commands[i][0]
				if name == "CLIENT" || name == "CONFIG" || name == "FUNCTION" {
					name += " " + commands[i][1]
				}
				return fmt.Errorf("sync needs %s, which is denied, renamed or disabled: %w", name, c.Refused(v.Str))
			}
		}
		return err
	})
}

// checkTargetCommands tries the commands that sync needs only after a failure, or at its end.
func (y *Syncer) checkTargetCommands(sources, targets []syncNode) error {
	for _, n := range targets {
		key := client.KeyIn(&n.Slots)
		commands := [][]string{{"CLIENT", "ID"}, {"CLIENT", "KILL", "ID", strconv.Itoa(math.MaxInt64)}, {"SCAN", "invalid"}, {"UNLINK", key}, {"MULTI"}, {"EXEC"}}
		if y.target.accepts.ImportMode {
			commands = append(commands, []string{"CLIENT", "IMPORT-SOURCE", "OFF"})
		} else {
			commands = append(commands, []string{"PEXPIRETIME", key}, []string{"PEXPIREAT", key, "invalid"})
		}
		if y.target.accepts.ImportMode && n.Setting("import-mode") != "yes" ||
			!y.target.accepts.ImportMode && !y.o.Scope.IntoTenant() && client.InfoNumber(n.info, "maxmemory") > 0 && client.InfoField(n.info, "maxmemory_policy") != "noeviction" {
			commands = append(commands, []string{"CONFIG", "SET", "maxmemory-policy", "invalid"})
		}
		if client.InfoNumber(sources[0].info, "number_of_libraries") > 0 && !y.target.tenants.oneTenant() {
			commands = append(commands, []string{"FUNCTION", "LOAD", "invalid"})
		}
		if _, err := n.Libraries(); err != nil {
			return err
		}
		if err := requireCommands(n.Conn, commands...); err != nil {
			return err
		}
	}
	return nil
}

// checkCutover verifies that the source can be paused, and warns of what the pause would cause.
func (y *Syncer) checkCutover(sources, _ []syncNode) error {
	if !y.o.Cutover {
		return nil
	}
	if !y.from.Pause {
		counts, err := y.countWrites(y.ctx, nodeAddrs(sources))
		y.countsWrites = counts != nil
		y.warn("The source withholds CLIENT PAUSE WRITE or CLIENT UNPAUSE. You must stop its writers yourself before the cutover, and keep them stopped.")
		if err == nil && counts == nil && y.from.Method == Scan {
			y.warn("The source has no command statistics. The cutover notices a client that keeps writing, but can miss a single write.")
		}
		return y.o.ExplainSourceReply(err)
	}
	if err := y.source.each(y.ctx, y.source.replicas(y.ctx), requirePause); err != nil {
		y.warn(fmt.Sprintf("The cutover may be unable to pause a replica of the source, which would then accept writes after a failover: %v", y.o.ExplainSourceReply(err)))
	}
	if n := sources[0]; y.source.standalone && client.InfoNumber(n.info, "pubsub_channels") > 0 {
		// Sentinel's PUBLISH waits for the end of the pause, and its PINGs wait behind that.
		v, err := n.Conn.Do("PUBSUB", "NUMSUB", "__sentinel__:hello")
		const risk = "the pause can make the sentinels report it as down and fail over. Before the cutover, set down-after-milliseconds above %s on every sentinel with SENTINEL SET."
		pause := strconv.FormatInt(y.o.Pause.Milliseconds(), 10)
		if y.from.Method == Scan {
			pause += " plus the estimated outage"
		}
		switch {
		case err != nil || len(v.Elems) != 2:
			y.warn(fmt.Sprintf("If Sentinel monitors %s, "+risk, n.Addr, pause))
		case v.Elems[1].Str != "0":
			y.warn(fmt.Sprintf("Sentinel monitors %s, so "+risk, n.Addr, pause))
		}
	}
	return nil
}

// checkWait warns if the source's clients may wait for all replicas, of which sync becomes one. Sync must not
// acknowledge their writes instead, because WAIT would then count a copy that no failover can promote.
// A source that counts stream readers separately does not have the problem.
func (y *Syncer) checkWait(sources, _ []syncNode) error {
	countsSync := func(n syncNode) bool { return client.InfoField(n.info, "connected_stream_readers") == "" }
	if y.from.Method != PSYNC || !slices.ContainsFunc(sources, countsSync) {
		return nil
	}
	counts, err := y.countWrites(y.ctx, nodeAddrs(sources))
	if err != nil {
		return y.o.ExplainSourceReply(err)
	}
	finding := ""
	if counts == nil {
		finding = "The source does not tell whether its clients use WAIT."
	}
	for _, n := range counts {
		if n.calls["wait"]+n.calls["waitaof"] > 0 {
			finding = "Clients of the source use WAIT or WAITAOF."
		}
	}
	if finding != "" {
		y.report.Notice(finding + " Sync counts in connected_slaves but never acknowledges a write, so a client that " +
			"waits for all replicas, as Redisson's locks do, will stall or fail while sync runs. " +
			"If you have such clients, use --method scan.")
	}
	return nil
}

func requirePause(c *client.Conn) error {
	pauses, err := allowed.ProbePause(c)
	if err == nil && !pauses {
		err = fmt.Errorf("%s withholds CLIENT PAUSE or CLIENT UNPAUSE", c.Addr)
	}
	return err
}
