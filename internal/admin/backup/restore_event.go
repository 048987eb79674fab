package backup

import (
	"context"
	"crypto/rand"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/storage/archive/catalog"
)

// reportLimit bounds each report, so that a node that hangs does not delay the restore.
const reportLimit = 2 * time.Second

// restoreEvent tells the target who restores it. Every primary gets the reports, so that the event outlives any one.
type restoreEvent struct {
	run *restoreRun
	id  string // "" unless a node has recorded the start
}

// start precedes the first write. A target that cannot record the event is restored all the same.
func (e *restoreEvent) start() {
	e.id = rand.Text()
	errs := e.report("STARTED", 0)
	if slices.Contains(errs, nil) {
		return
	}
	e.id = ""
	if len(errs) == 0 {
		return
	}
	switch reply := client.ErrorReply(errs[0]); {
	case strings.HasPrefix(reply, "NOPERM"):
		e.run.Note("The target does not record this restore as an event, because the user may not run CLUSTER EVENTS.")
	case strings.HasPrefix(reply, "ERR"):
		e.run.Note("The target does not record this restore as an event. Redis, Valkey and clusternode 0.4.0 cannot.")
	default:
		e.run.Note("The target has not recorded this restore as an event: %v", errs[0])
	}
}

// end reports the result. If that fails, the event still says that the restore has started.
func (e *restoreEvent) end(result *RestoreResult, failure error) {
	switch {
	case e.id == "":
	case failure != nil:
		e.report("FAILED", result.Keys)
	default:
		e.report("FINISHED", result.Keys)
	}
}

// report returns the result of each primary. It opens its own connections, because those of a failed or interrupted
// restore are closed.
func (e *restoreEvent) report(state string, keys int) []error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(e.run.Ctx), reportLimit)
	defer cancel()
	command := append([]string{"CLUSTER", "EVENTS", "RESTORE", e.id, state, strconv.Itoa(keys)}, e.run.commandLine()...)
	primaries := e.run.target.view.Primaries()
	errs := make([]error, len(primaries))
	var sent sync.WaitGroup
	for i, n := range primaries {
		sent.Go(func() {
			c, err := client.Dial(ctx, n.Addr, e.run.Who)
			if err == nil {
				defer c.Close()
				_, err = c.DoWithin(reportLimit, command...)
			}
			errs[i] = err
		})
	}
	sent.Wait()
	return errs
}

// commandLine returns the options that say what is restored, as on the command line. It leaves out the patterns of keys.
func (o RestoreOptions) commandLine() []string {
	words := []string{"--from", o.From} // a URL with credentials has been refused
	add := func(given bool, option ...string) {
		if given {
			words = append(words, option...)
		}
	}
	add(!o.At.IsZero(), "--at", catalog.FormatTime(o.At))
	add(o.Scope.Tenant != "", "--tenant", o.Scope.Tenant)
	add(o.Scope.FromTenant != "", "--from-tenant", o.Scope.FromTenant)
	add(o.Replace, "--replace")
	add(o.DeleteExtra, "--delete-extra")
	add(o.MissingOnly, "--missing-only")
	add(o.Resuming, "--resume")
	add(o.Shared, "--shared")
	add(o.Patterns != nil, "--match", "...")
	for _, db := range o.Databases {
		add(true, "--db", strconv.Itoa(db))
	}
	if o.Slots != nil {
		add(true, "--slots", shortSlots(o.Slots))
	}
	return words
}
