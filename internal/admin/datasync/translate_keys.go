package datasync

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"strconv"
	"strings"

	"clusternode/internal/admin/keyspec"
)

// leaveOut makes the written keys of a command stale. why is "" if the reason is another stale key.
func (a *applier) leaveOut(name, why string, keys []keyspec.Key) error {
	if why != "" {
		a.host.LeftOut(name, why)
	}
	for _, key := range keys {
		if !key.Written {
			continue
		}
		if _, err := a.out.requireOwned([]byte(key.Name)); err != nil {
			return err
		}
		a.out.stale.add(key.Name)
	}
	return nil
}

// applyWhole applies a command that may have several keys, or that the target does not take. It reads all arguments
// first, to find the keys.
func (a *applier) applyWhole(name string, in *commandReader) error {
	count := in.left
	args, err := a.readWhole(name, in)
	if err != nil {
		return err
	}
	keys, err := a.keysOf(args)
	if err != nil {
		return err
	}
	switch known := a.target.Commands.Find(args); {
	case known == nil && !translated[name], known != nil && known.Subcommands:
		return a.leaveOut(name, lacksCommand, keys)
	case a.refused[name]:
		return a.leaveOut(name, lacksOption, keys)
	case a.crossesSlots(keys) && name != "msetex": // That is sent as several SETs.
		return a.leaveOut(name, crossesSlots, keys)
	case name == "sort" && usesPatterns(args) && (a.out.stale.any() || !a.holdsDatabase()),
		slices.ContainsFunc(keys, func(key keyspec.Key) bool { return a.out.stale.has([]byte(key.Name)) }):
		return a.leaveOut(name, "", keys)
	}
	a.replay.Reset(a.whole.reader())
	err = a.applyKnown(name, &commandReader{in: a.replay, left: count})
	return a.orLeaveOut(name, err, keys)
}

// orLeaveOut returns err, unless that only says that the command cannot be applied.
func (a *applier) orLeaveOut(name string, err error, keys []keyspec.Key) error {
	var reason unreplayable
	if errors.As(err, &reason) {
		return a.leaveOut(name, reason.Error(), keys)
	}
	return err
}

// Reasons to leave out a command.
const (
	lacksCommand = "the target does not have it. The application itself will need that command"
	lacksOption  = "the target has refused one of its forms, or a transaction with it. The application itself will need what was refused"
	lacksSwap    = "a cluster or tenant cannot swap databases. The application itself will have to do without that"
	crossesSlots = "its keys are in several slots. The application itself will need hash tags, or a pinned tenant or database"
)

// translated has the commands that sync replaces, so that the target need not have them.
var translated = map[string]bool{"msetex": true, "restore-asking": true, "hsetex": true, "hgetdel": true, "xcfgset": true, "xidmprecord": true}

// readWhole copies the arguments into a.whole, and returns them after the name. Those that are too long for a key, or
// that would take too much memory, are replaced with placeholders that keysOf rejects as keys.
func (a *applier) readWhole(name string, in *commandReader) (args []string, err error) {
	a.whole.reset()
	if a.replay == nil {
		a.replay, a.record = bufio.NewReader(nil), bufio.NewWriter(&a.whole)
	}
	to := encoder{a.record}
	args = []string{name}
	for room := int64(4 * maxWord); in.left > 0; {
		size, err := in.size()
		if err != nil {
			return nil, err
		}
		var text strings.Builder
		w := io.Writer(to.w)
		if size <= maxWord && (size <= room || size <= int64(len(omitted))) {
			w, room = io.MultiWriter(to.w, &text), room-size
		} else {
			text.WriteString(omitted)
		}
		to.header('$', size)
		if err := in.body(w, size); err != nil {
			return nil, err
		}
		to.lineEnd()
		args = append(args, text.String())
	}
	return args, to.w.Flush()
}

// omitted stands for an argument that is not in memory.
const omitted = "clusternode: an argument that sync does not hold in memory"

// keysOf uses the descriptions of the command, and asks the source if they are not conclusive.
func (a *applier) keysOf(args []string) ([]keyspec.Key, error) {
	keys, ok := knownKeys(args)
	if !ok {
		keys, ok = a.target.Commands.Find(args).Keys(args)
	}
	if !ok {
		keys, ok = a.source.Commands.Find(args).Keys(args)
	}
	if !ok {
		err := a.retry(a.ctx, "source", func() error {
			a.out.keepAlive()
			return a.withCopier(func(k *copier) (err error) {
				keys, err = k.askKeys(args)
				return err
			})
		})
		if err != nil {
			return nil, fmt.Errorf("the source does not tell its keys: %w; --method scan does not need them", err)
		}
	}
	if !slices.ContainsFunc(keys, func(key keyspec.Key) bool { return key.Written }) {
		return nil, errors.New("sync cannot tell which keys it changes; --method scan does not need to")
	}
	if slices.ContainsFunc(keys, func(key keyspec.Key) bool { return key.Name == omitted }) {
		return nil, errors.New("it is too large to find its keys; --method scan does not need them")
	}
	return keys, nil
}

// knownKeys covers SORT, whose descriptions are never conclusive, and MSETEX, which the target need not have.
func knownKeys(args []string) (keys []keyspec.Key, ok bool) {
	if len(args) < 2 {
		return nil, false
	}
	switch args[0] {
	case "sort":
		keys = []keyspec.Key{{Name: args[1]}}
		for option, value := range sortOptions(args) {
			if option == "store" {
				keys = append(keys[:1], keyspec.Key{Name: value, Written: true})
			}
		}
	case "msetex":
		count, _ := strconv.Atoi(args[1]) // 0 if it is invalid
		for i := 0; i < count && 2+2*i < len(args); i++ {
			keys = append(keys, keyspec.Key{Name: args[2+2*i], Written: true})
		}
	}
	return keys, keys != nil
}

// sortOptions yields BY, GET and STORE in lower case, with their values.
func sortOptions(args []string) iter.Seq2[string, string] {
	return func(yield func(option, value string) bool) {
		for i := 2; i+1 < len(args); i++ {
			if option := strings.ToLower(args[i]); option == "by" || option == "get" || option == "store" {
				i++
				if !yield(option, args[i]) {
					return
				}
			}
		}
	}
}

// usesPatterns reports whether a SORT may read any key.
func usesPatterns(args []string) bool {
	for option, value := range sortOptions(args) {
		if option != "store" && (strings.Contains(value, "*") || value == omitted) {
			return true
		}
	}
	return false
}

// holdsDatabase reports whether one node of the target has all keys of the current database.
func (a *applier) holdsDatabase() bool {
	db, _ := a.target.Layout.target(a.out.db)
	return a.target.Standalone || a.target.Layout.Target.Pins(int(db))
}

func (k *copier) askKeys(args []string) (keys []keyspec.Key, err error) {
	reply, err := k.ask(append([]string{"COMMAND", "GETKEYSANDFLAGS"}, args...)...)
	if err == nil || IsTransient(err) {
		return keyspec.FromReply(reply), err
	}
	reply, err = k.ask(append([]string{"COMMAND", "GETKEYS"}, args...)...)
	for _, key := range reply.Elems {
		keys = append(keys, keyspec.Key{Name: key.Str, Written: true})
	}
	return keys, err
}

// crossesSlots reports whether the target would refuse a command with these keys.
func (a *applier) crossesSlots(keys []keyspec.Key) bool {
	db, _ := a.target.Layout.target(a.out.db)
	pinning := a.target.Layout.Target
	first := pinning.Of(int(db), []byte(keys[0].Name))
	return !a.target.Standalone && slices.ContainsFunc(keys, func(key keyspec.Key) bool { return pinning.Of(int(db), []byte(key.Name)) != first })
}

// applyAcrossDatabases applies MOVE key db, and COPY key destination [DB db] [REPLACE].
func (a *applier) applyAcrossDatabases(name string, in *commandReader) error {
	args, err := a.readWhole(name, in)
	if err != nil {
		return err
	}
	if len(args) < 3 || slices.Contains(args, omitted) {
		return errMalformed
	}
	key, destination, number := args[1], args[1], args[2]
	if name == "copy" {
		destination, number = args[2], strconv.FormatInt(a.out.db, 10)
	}
	var unknown error
	for i := 3; i < len(args) && unknown == nil; i++ {
		switch option := strings.ToLower(args[i]); {
		case name == "copy" && option == "db" && i+1 < len(args):
			i++
			number = args[i]
		case name == "copy" && option == "replace":
		default:
			unknown = unknownOption(option)
		}
	}
	db, err := strconv.ParseInt(number, 10, 64)
	if err != nil || db < 0 {
		return errMalformed
	}
	layout := &a.target.Layout
	if err := cmp.Or(layout.omission(a.out.db), layout.omission(db)); err != nil {
		return err
	}
	fromDB, from := layout.target(a.out.db)
	toDB, to := layout.target(db)
	a.key = append(a.key[:0], key...)
	if to {
		a.out.used[db] = true
	}
	written := []keyspec.Key{{Name: destination, Written: true}}
	a.inexact.follow(a.key, []byte(destination))
	switch {
	case unknown != nil:
		err = a.orLeaveOut(name, unknown, append(written, keyspec.Key{Name: key, Written: true}))
	case !to && from && name == "move":
		_, err = a.out.keyCommand("del", a.key, 0)
	case !to:
	case !from, a.out.stale.has(a.key), a.out.stale.has([]byte(destination)):
		a.out.stale.add(destination)
	case !a.target.Standalone && layout.Target.Of(int(fromDB), a.key) != layout.Target.Of(int(toDB), []byte(destination)):
		err = a.leaveOut(name, crossesSlots, written)
	case a.refused[name]:
		err = a.leaveOut(name, lacksOption, written)
	case name == "move":
		_, err = a.out.textCommand("move", a.key, 0, strconv.FormatInt(toDB, 10))
	case fromDB == toDB: // A cluster with one database may refuse the option.
		_, err = a.out.textCommand("copy", a.key, 0, destination, "REPLACE")
	default:
		_, err = a.out.textCommand("copy", a.key, 0, destination, "REPLACE", "DB", strconv.FormatInt(toDB, 10))
	}
	return keyError(a.key, err)
}
