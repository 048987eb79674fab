package datasync

import (
	"bufio"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"clusternode/internal/admin/keyspec"
	"clusternode/internal/datatype/json/dialect"
	"clusternode/slots"
)

var (
	errRelativeTTL    error = unreplayable{errors.New("its expiration time is not in absolute milliseconds")}
	errUnknownCommand error = unreplayable{errors.New(lacksCommand)}
)

// applyCommand translates one command of the replication stream. A command is in the stream only if it took effect,
// so its conditions can be left out, and the target need not know them.
func (a *applier) applyCommand(in *commandReader) error {
	if err := in.next(); err != nil {
		return err
	}
	name, err := in.keyword()
	if err != nil {
		return err
	}
	switch name {
	case "ping", "replconf", "publish", "spublish", "script":
	case "multi", "exec":
		a.out.setTransaction(name == "multi")
	case "select":
		a.out.db, err = in.number()
	default:
		a.writes++
		leftOut := a.out.stale.writes
		err = a.applyWrite(name, in)
		if a.out.stale.writes > leftOut && strings.HasPrefix(name, "ts.") { // It may have changed any other series, through a rule.
			a.inexact.addSeries(a.key)
			a.inexact.scan = true
		}
	}
	if err != nil {
		return fmt.Errorf("cannot apply %s: %w", strings.ToUpper(string(shown([]byte(name)))), err)
	}
	return in.discard(in.left)
}

// applyWrite leaves arguments unread only if the command is not copied, or its keys will be copied again.
func (a *applier) applyWrite(name string, in *commandReader) error {
	if len(a.target.Layout.Databases) > 0 || a.out.db >= slots.FirstTenantDB {
		if done, err := a.applyMapped(name, in); done {
			return err
		}
	}
	if name := searchCommand(name); name != "" {
		return a.applySearch(name, in)
	}
	switch name {
	case "function":
		a.host.FunctionsChanged()
		return nil
	case "flushall":
		return a.flush(in, AllDatabases, a.slots)
	case "flushdb":
		return a.flush(in, a.out.db, a.slots)
	case "swapdb":
		return a.swapDatabases(in)
	case "cluster":
		return a.clusterCommand(in)
	case "trimslots":
		return a.trimSlots(in)
	case "del", "unlink":
		return a.atomically(in.left > 1, func() error { return a.delete(name, in) })
	case "delex", "delifeq":
		return a.deleteIf(name, in)
	case "mset", "msetnx":
		return a.atomically(in.left > 2, func() error { return a.setPairs(in, setExpiry{}) })
	case "ts.madd":
		return a.atomically(in.left > 3, func() error { return a.addSamples(in) })
	case "move", "copy":
		return a.applyAcrossDatabases(name, in)
	}
	c := a.target.Commands[name]
	if oneKey := translated[name] && name != "msetex" || c != nil && !c.SeveralKeys && c.FirstKey > 0 && !c.Subcommands; !oneKey || a.refused[name] {
		return a.applyWhole(name, in)
	}
	err := a.applyKnown(name, in)
	if err == nil {
		return nil
	}
	return a.orLeaveOut(name, err, []keyspec.Key{{Name: string(a.key), Written: true}})
}

// applyKnown applies a command that the target has, or that can be replaced.
func (a *applier) applyKnown(name string, in *commandReader) error {
	if name == "msetex" {
		return a.atomically(true, func() error { return a.msetex(in) })
	}
	position := 1
	if c := a.target.Commands[name]; c != nil && c.FirstKey > 0 {
		position = c.FirstKey
	} else if c != nil {
		return unreplayable{errors.New("its keys have no fixed position")}
	}
	var before [][]byte
	for range position - 1 {
		word, err := in.word(nil)
		if err != nil {
			return err
		}
		before = append(before, word)
	}
	var err error
	if a.key, err = in.word(a.key); err != nil {
		return err
	}
	if err = a.applyToKey(name, before, in); err == nil {
		err = skipOptions(in)
	}
	return keyError(a.key, err)
}

// skipOptions reads the rest of a command. Any option but the given ones may have changed its effect.
func skipOptions(in *commandReader, harmless ...string) error {
	for in.left > 0 {
		option, err := in.keyword()
		if err != nil {
			return err
		}
		if !slices.Contains(harmless, option) {
			return unknownOption(option)
		}
	}
	return nil
}

// needsNewCopy is for the error of a command that concerns too many keys to copy them singly.
func needsNewCopy(err error) error {
	if errors.As(err, new(unreplayable)) {
		return Transient(err)
	}
	return err
}

// applyToKey applies a command whose arguments have been read up to its first key.
func (a *applier) applyToKey(name string, before [][]byte, in *commandReader) error {
	switch name {
	case "expire", "pexpire", "expireat", "setex", "psetex", "getex", "increx", "hexpire", "hpexpire", "hexpireat", "hgetex":
		return errRelativeTTL
	case "restore", "restore-asking":
		return a.atomically(true, func() error { return a.restoreCommand(in) })
	case "hsetex":
		return a.hsetex(in)
	case "hgetdel":
		return a.hgetdel(in)
	case "xcfgset", "xidmprecord":
		if !a.target.has(name) {
			a.host.Differs(noIdempotency, a.key)
			return in.discard(in.left)
		}
	}
	if !a.target.has(name) {
		return errUnknownCommand
	}
	switch name {
	case "set":
		return a.set(in)
	case "pexpireat":
		return a.pexpireat(in)
	case "hpexpireat":
		return a.hpexpireat(in)
	case "lset":
		return a.lset(in)
	case "zinterstore":
		return a.zinterstore(in)
	case "rename", "renamenx":
		return a.rename(in)
	case "xadd":
		return a.xadd(in)
	case "xtrim":
		return a.xtrim(in)
	case "ts.incrby", "ts.decrby":
		return a.incrementSeries(name, in)
	case "topk.add", "topk.incrby", "tdigest.add", "tdigest.merge":
		a.inexact.add(a.key)
	case "json.arrappend", "json.arrinsert", "json.numincrby", "json.nummultby", "json.numpowby":
		a.notePackedFloats()
	case "json.set":
		if in.left > 3 { // it may have FPHA
			a.notePackedFloats()
		}
	}
	if marked := []byte(name); dialect.Applies(marked) {
		a.dialect.Mark(marked)
		name = string(marked)
	}
	l, err := a.out.command(name, a.key, int64(len(before))+1+in.left)
	if err != nil {
		return err
	}
	for _, word := range before {
		l.bytes(word)
	}
	l.bytes(a.key)
	return in.forward(l.encoder, in.left)
}

// lset sends the index that the source has used. Redis 7.2 takes its low 32 bits, and newer servers refuse such a one.
func (a *applier) lset(in *commandReader) error {
	index, err := in.number()
	if err != nil {
		return err
	}
	l, err := a.out.keyCommand("lset", a.key, 1+in.left)
	if err != nil {
		return err
	}
	l.number(int64(int32(index)))
	return in.forward(l.encoder, in.left)
}

// zinterstore does not replay a product of 0 and infinity, for which servers have different results.
func (a *applier) zinterstore(in *commandReader) error {
	var args []string
	for weighted := false; in.left > 0; {
		word, err := in.word(nil)
		if err != nil {
			return err
		}
		weight, err := strconv.ParseFloat(string(word), 64)
		if weighted && err == nil && (weight == 0 || math.IsInf(weight, 0)) {
			return unreplayable{errors.New("its result depends on the server's version")}
		}
		weighted = weighted || strings.EqualFold(string(word), "weights")
		args = append(args, string(word))
	}
	_, err := a.out.textCommand("zinterstore", a.key, 0, args...)
	return err
}

func (a *applier) rename(in *commandReader) error {
	to, err := in.word(nil)
	if err != nil {
		return err
	}
	a.inexact.follow(a.key, to)
	a.noteExpiry(to, KeyTTL)
	a.noteExpiry(to, FieldTTL)
	_, err = a.out.textCommand("rename", a.key, 0, string(to))
	return err
}

// setAside copies the next n arguments into a.value, in the encoding of RESP.
func (a *applier) setAside(in *commandReader, n int64) error {
	a.value.reset()
	to := encoder{bufio.NewWriter(&a.value)}
	if err := in.forward(to, n); err != nil {
		return err
	}
	return to.w.Flush()
}

// atomically runs apply in a transaction if it sends several commands.
func (a *applier) atomically(several bool, apply func() error) error {
	if !several || a.out.inTransaction {
		return apply()
	}
	a.out.setTransaction(true)
	err := apply()
	if err == nil || errors.As(err, new(unreplayable)) {
		a.out.setTransaction(false)
	}
	return err
}

// flush applies the rest of a command that deletes a database or slots.
func (a *applier) flush(in *commandReader, db int64, only *slots.Set) error {
	if err := skipOptions(in, "sync", "async"); err != nil {
		return needsNewCopy(err)
	}
	a.out.exec()
	if err := a.out.wait(); err != nil {
		return err
	}
	a.out.stale.redo()
	defer a.host.IndexesChanged() // A flush may drop them on either side.
	return a.host.Clear(a.ctx, db, only)
}

// errSwap needs a new copy.
var errSwap = Transient(errors.New("the target cannot swap these databases"))

// swapDatabases is exact only if this shard is the whole source. A target in cluster mode refuses the command.
func (a *applier) swapDatabases(in *commandReader) error {
	if a.slots.Len() != slots.Count || !a.target.Standalone {
		a.host.LeftOut("swapdb", lacksSwap)
		return errSwap
	}
	first, err := in.number()
	if err != nil {
		return err
	}
	second, err := in.number()
	if err == nil {
		err = skipOptions(in)
	}
	if err != nil {
		return needsNewCopy(err)
	}
	a.out.exec()
	a.out.stale.redo()
	a.out.used[first], a.out.used[second] = true, true
	for _, l := range a.out.links {
		l.command("swapdb", nil, 2)
		l.number(first)
		l.number(second)
	}
	return nil
}

// deleteIf applies DELEX key [condition operand] or DELIFEQ key operand.
func (a *applier) deleteIf(name string, in *commandReader) (err error) {
	if a.key, err = in.word(a.key); err != nil || !a.out.owns(a.out.db, a.key) {
		return err
	}
	if name == "delex" && in.left > 0 {
		var condition string
		if condition, err = in.keyword(); err == nil && !slices.Contains(comparisons, condition) {
			err = unknownOption(condition)
		}
	}
	if err == nil {
		err = in.discard(min(in.left, 1))
	}
	if err == nil {
		err = skipOptions(in)
	}
	if err == nil {
		_, err = a.out.keyCommand("del", a.key, 0)
	}
	return a.orLeaveOut(name, err, []keyspec.Key{{Name: string(a.key), Written: true}})
}

var comparisons = []string{"ifeq", "ifne", "ifdeq", "ifdne"}

// delete deletes the remaining keys. Keys outside the shard's slots were never copied.
func (a *applier) delete(name string, in *commandReader) (err error) {
	for in.left > 0 && err == nil {
		if a.key, err = in.word(a.key); err == nil && a.out.owns(a.out.db, a.key) {
			_, err = a.out.keyCommand(name, a.key, 0)
		}
	}
	return err
}
