package backup

import (
	"errors"
	"fmt"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/command/errtext"
	"clusternode/slots"
)

// maxPasses ends a restore whose target fails over again and again.
const maxPasses = 10

var errPrimaryChanged = errors.New("a primary of the target has restarted or failed over")

// writer changes the target in passes. A failover or a restart may lose any asynchronously replicated write, so each one
// causes another pass. That pass sends the keys of the affected slots again, and repeats the other steps, which are idempotent.
type writer struct {
	*restoreRun
	dumps   []dump
	found   *surveyed
	tenants *tenantRestore
	shared  *sharedRestore
	event   restoreEvent

	result  *RestoreResult // nil until the checks have passed
	pending slots.Set      // the slots whose keys must be sent
	sent    *ledger
	checked *ledger // of the last lookup of all keys, or nil
	lag     error   // why the replicas may lack writes
}

func (w *writer) run() (*RestoreResult, error) {
	w.event.run = w.restoreRun
	result, err := w.runPasses()
	w.event.end(result, err)
	return result, err
}

func (w *writer) runPasses() (*RestoreResult, error) {
	w.pending = *slots.Full()
	w.sent = newLedger()
	err := w.pass()
	for passes := 1; err != nil; passes++ {
		if err = w.recoverFrom(err, passes); err != nil {
			break
		}
		err = w.pass()
	}
	r := w.result
	if r == nil {
		return nil, fmt.Errorf("%w; nothing was changed", err)
	}
	w.sent.report(r, w.found, w.checked)
	r.Evicted = w.tenants.evicted
	r.EvictedOnNodes = w.target.watch.Evicted
	r.Resume.Addr = w.target.entry
	if err != nil {
		return r, w.tenants.explain(err)
	}
	if w.lag != nil {
		r.Warnings = append(r.Warnings, fmt.Sprintf("The replicas have not acknowledged all writes, so a failover could still lose some: %v", w.lag))
	}
	if w.forecast != nil {
		r.DryRun, err = w.forecast.report(w)
	} else if r.Existing > 0 && !w.keepsKeys() {
		err = fmt.Errorf("the target has its own version of %s (BUSYKEY), which clients have written or a failover has brought back. "+
			"--resume keeps such keys. To overwrite all existing keys, use --replace instead", errtext.Count(r.Existing, "key"))
	}
	return r, errors.Join(err, r.requireSum())
}

// recoverFrom waits for the target after a failed pass. It returns nil if another pass can succeed.
func (w *writer) recoverFrom(failure error, passes int) error {
	switch {
	case w.Ctx.Err() != nil:
		return errInterrupted
	case isRefusal(failure), errors.Is(failure, errNotServed), errors.As(failure, new(conflictError)):
		return failure
	case passes == maxPasses:
		return fmt.Errorf("the target was unstable in %d attempts: %w", passes, failure)
	}
	if err := w.target.look(); err != nil {
		return fmt.Errorf("%w\n%w", failure, err)
	}
	if lost := &w.target.watch.Lost; !lost.Empty() {
		w.Note("The primary of slots %s has restarted or failed over. Starting again with these slots ...", shortSlots(lost))
		return nil
	}
	if client.IsLost(failure) || isMoved(failure) || errors.Is(failure, errSlotsMoved) {
		return nil
	}
	return failure
}

func isMoved(err error) bool { return strings.HasPrefix(client.ErrorReply(err), "MOVED ") }

func (w *writer) pass() error {
	if w.result == nil || w.DryRun { // A dry run has no progress to keep.
		if err := w.begin(); err != nil {
			return err
		}
	}
	w.pending.Union(&w.target.watch.Lost)
	w.target.watch.Lost = slots.Set{}
	w.sent.reopen(&w.pending)
	w.checked = nil
	w.result.Warnings = nil
	for _, step := range []func() error{
		w.prepare, w.makeRoom, w.restoreLibraries, w.restoreTenantLibraries,
		w.restoreKeys, w.removeExtra, w.restoreIndexes, w.confirm, w.restoreShared,
	} {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// begin runs the last checks before the first write.
func (w *writer) begin() error {
	if w.DryRun {
		compression, err := w.newCompressionForecast()
		if err != nil {
			return err
		}
		w.forecast = newForecast(compression)
		w.pending = *slots.Full()
		w.sent = newLedger()
	}
	if !w.Replace && !w.Resuming {
		if err := w.tolerate(libraryConflict(w.target.view, w.found.libraries)); err != nil {
			return err
		}
		if err := w.tolerate(w.tenants.libraryConflict()); err != nil {
			return err
		}
	}
	if !w.Replace && !w.keepsKeys() {
		if err := w.tolerate(w.duplicateConflict(w.dumps, w.found)); err != nil {
			return err
		}
		if err := w.tolerate(w.keyConflict(w.target.view, w.dumps, w.found)); err != nil {
			return err
		}
	}
	if err := w.target.watch.Observe(w.target.view); err != nil {
		return err
	}
	w.target.watch.Evicted = 0
	w.result = &RestoreResult{Refused: []string{}, Libraries: []string{}, Types: w.found.unsupported, Modules: w.found.modules}
	if !w.DryRun {
		w.event.start()
	}
	return nil
}

// prepare creates tenants and turns on sharing.
func (w *writer) prepare() error {
	if err := w.tenants.begin(); err != nil {
		return err
	}
	w.result.TenantsCreated = w.tenants.missingNames()
	if w.shared.backup != nil && !w.DryRun {
		if err := w.shared.turnOn(); err != nil {
			return err
		}
	}
	return w.shared.turnOnCompression()
}

// makeRoom deletes the extra keys early, because a memory limit may have no room for both them and the restored ones.
func (w *writer) makeRoom() error {
	limited := len(w.tenants.targets) > 0 || w.target.anyPrimary(func(p topology.PrimaryState) bool { return p.MaxMemory > 0 || !p.Known })
	if !w.DeleteExtra || !limited || w.DryRun { // A dry run would count the keys twice.
		return nil
	}
	for _, n := range w.target.view.Primaries() { // A user who may not run RESTORE must not delete anything.
		if _, err := acceptedVersions(n); err != nil && !isOutOfMemory(err) {
			return err
		}
	}
	if err := w.removeExtra(); err != nil {
		return err
	}
	w.target.awaitFreed()
	return nil
}

func isOutOfMemory(err error) bool { return strings.HasPrefix(client.ErrorReply(err), "OOM ") }

func (w *writer) removeExtra() error {
	if !w.DeleteExtra {
		return nil
	}
	deleted, err := w.deleteExtra(w.dumps, w.found)
	w.result.Deleted += deleted
	return err
}

func (w *writer) restoreKeys() error {
	r := w.newRestorer(w.found, w.sent, w.pending)
	r.exchange = r.sendBatch
	if w.DryRun {
		r.exchange = r.predictBatch
	}
	r.repeated = w.result.Passes > 0
	w.result.Passes++
	err := r.all(w.dumps)
	w.pending = r.unfinished
	if err == nil && !w.DryRun {
		w.result.LostRules = r.lostRules()
	}
	return err
}

// confirm fails if the target may have lost a write of this pass.
func (w *writer) confirm() error {
	if w.DryRun {
		return w.requireSamePrimaries()
	}
	w.lag = w.target.awaitReplicas()
	if err := awaitEvictions(w.Ctx, w.readExcess); err != nil {
		return err
	}
	if !w.mayHaveEvicted() {
		return w.tenants.requireRoom()
	}
	if err := w.checkKeys(); err != nil {
		return err
	}
	if len(w.tenants.evicted) == 0 { // A tenant that evicts other keys is always near its limit.
		if err := w.tenants.requireRoom(); err != nil {
			return err
		}
	}
	return w.requireSamePrimaries()
}

// readExcess observes the target, and returns the bytes by which its primaries and tenants exceed their limits.
func (w *writer) readExcess() (int64, error) {
	if err := w.requireSamePrimaries(); err != nil {
		return 0, err
	}
	err := w.tenants.observe()
	return excessMemory(&w.target.watch) + w.tenants.excess, err
}

func (w *writer) requireSamePrimaries() error {
	if err := w.target.look(); err != nil {
		return err
	}
	if !w.target.watch.Lost.Empty() {
		return errPrimaryChanged
	}
	return nil
}

// restoreShared comes last, because the settings and users can lock out this tool.
func (w *writer) restoreShared() (err error) {
	if w.shared.backup == nil {
		return nil
	}
	if err := w.shared.requireRoom(); err != nil && !w.DryRun { // The forecast includes this limit.
		w.result.Resume.NoSettings = true
		return fmt.Errorf("the shared settings and users were not restored: %w. --no-settings leaves out the settings", err)
	}
	if w.result.SharedLeftOut, err = w.shared.finish(); err != nil {
		return fmt.Errorf("cannot restore the shared settings and users: %w", err)
	}
	w.result.SharedChanged = w.shared.changed
	w.result.SharedRestored = true
	return nil
}
