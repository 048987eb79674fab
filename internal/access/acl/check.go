package acl

import (
	"slices"

	"clusternode/internal/command/core"
	"clusternode/slots"
)

// Reason says why access was denied. If all selectors deny a command, the greatest
// reason is reported.
type Reason uint8

// The reasons.
const (
	Allowed Reason = iota
	DeniedDatabase
	DeniedCommand
	DeniedKey
	DeniedAuth
	DeniedChannel
	DeniedCertificate // a client certificate names no enabled user
)

// String returns the reason as ACL LOG shows it.
func (r Reason) String() string {
	return [...]string{"allowed", "database", "command", "key", "auth", "channel", "tls-cert"}[r]
}

// Verdict is the result of a check.
type Verdict struct {
	Reason Reason
	Arg    int // position of the denied key, channel or database; 0 for the selected database
}

// Checker holds the scratch memory of checks, so that they do not allocate. Its zero value
// is ready for use by one goroutine at a time.
type Checker struct {
	keys []core.KeyPos
}

// keptKeys is how many key positions a Checker keeps room for.
const keptKeys = 4096

// Check decides whether a user may run a command in database db. spec is the subcommand if there is one.
func (c *Checker) Check(u *User, spec *core.Spec, args [][]byte, db int) Verdict {
	worst := Verdict{Reason: DeniedCommand}
	for i, s := range u.selectors {
		v := c.checkSelector(s, spec, args, db)
		if v.Reason == Allowed {
			return v
		}
		if i == 0 || v.Reason > worst.Reason || v.Reason == worst.Reason && v.Arg > worst.Arg {
			worst = v
		}
	}
	return worst
}

// ReadsAllKeys reports whether one selector allows both the command and reading every key.
// SORT needs that for BY and GET, whose keys are not among its arguments.
func (c *Checker) ReadsAllKeys(u *User, spec *core.Spec, args [][]byte, db int) bool {
	for _, s := range u.selectors {
		star := indexOf(s.keys, "*")
		if (s.allKeys || star >= 0 && s.keys[star].access&read != 0) && c.checkSelector(s, spec, args, db).Reason == Allowed {
			return true
		}
	}
	return false
}

func (s *Selector) checksDatabases(spec *core.Spec, db int) bool {
	return s.limitsDatabases || !s.ofTenant && (db >= slots.FirstTenantDB || s.catalog.databaseUse[spec.ID()] >= usesArguments)
}

func (c *Checker) checkSelector(s *Selector, spec *core.Spec, args [][]byte, db int) Verdict {
	if s.checksDatabases(spec, db) {
		if v := s.checkDatabases(spec, args, db); v.Reason != Allowed {
			return v
		}
	}
	if !s.allowed[spec.ID()] && !spec.Is(core.NoAuth) && !s.allowsFirstArg(spec, args) {
		return Verdict{Reason: DeniedCommand}
	}
	if !s.allKeys {
		keys := spec.AccessedKeys(args, c.keys[:0])
		if cap(keys) > cap(c.keys) && cap(keys) <= keptKeys {
			c.keys = keys
		}
		for _, k := range keys {
			if !s.allowsKey(args[k.Arg], accessFor(k.Flags)) {
				return Verdict{DeniedKey, k.Arg}
			}
		}
	}
	if !s.allChannels && spec.Is(core.PubSub) {
		end, patterns := channelArgs(spec, len(args))
		for i := 1; i < end; i++ {
			if !s.allowsChannel(args[i], patterns) {
				return Verdict{DeniedChannel, i}
			}
		}
	}
	return Verdict{}
}

// channelArgs returns where the channels, which start at argument 1, end, and whether they
// are patterns. Unsubscribing is always allowed.
func channelArgs(spec *core.Spec, argc int) (end int, patterns bool) {
	switch spec.FullName() {
	case "publish", "spublish":
		return min(2, argc), false
	case "subscribe", "ssubscribe":
		return argc, false
	case "psubscribe":
		return argc, true
	}
	return 0, false
}

func (s *Selector) allowsFirstArg(spec *core.Spec, args [][]byte) bool {
	return len(args) > 1 && slices.ContainsFunc(s.firstArgs[spec.ID()], func(want string) bool {
		if len(want) != len(args[1]) {
			return false
		}
		for i, c := range args[1] {
			if lowerByte(c) != want[i] {
				return false
			}
		}
		return true
	})
}

func (s *Selector) allowsKey(key []byte, need access) bool {
	for i := range s.keys {
		if p := &s.keys[i]; p.access&need == need && p.matches(key) {
			return true
		}
	}
	return false
}

// allowsChannel checks a channel, or a pattern, which must be one of the selector's literally.
func (s *Selector) allowsChannel(name []byte, isPattern bool) bool {
	for i := range s.channels {
		if p := &s.channels[i]; isPattern && p.text == string(name) || !isPattern && p.matches(name) {
			return true
		}
	}
	return s.allChannels
}

// MayRead reports whether any selector for the command's database allows reading a key that the command
// does not name. As for the modules of Redis, another selector may have allowed the command.
func (u *User) MayRead(x *core.Ctx, key []byte) bool {
	return slices.ContainsFunc(u.selectors, func(s *Selector) bool {
		if s.checksDatabases(x.Spec, x.C.DB) && s.checkDatabases(x.Spec, x.Args, x.C.DB).Reason != Allowed {
			return false
		}
		return s.readsKey(key)
	})
}

// MayReadEverything reports whether one selector allows reading all keys of all databases that the user can see.
func (u *User) MayReadEverything() bool {
	return slices.ContainsFunc(u.selectors, func(s *Selector) bool {
		return s.ofTenant || s.allKeys && !s.limitsDatabases
	})
}

// MayReadIn reports whether any selector allows reading a key in a database, whatever its commands.
func (u *User) MayReadIn(db int, key []byte) bool {
	return slices.ContainsFunc(u.selectors, func(s *Selector) bool { return s.allowsDatabase(db) && s.readsKey(key) })
}

// MayReadAnywhere is MayReadIn for any database.
func (u *User) MayReadAnywhere(key []byte) bool {
	return slices.ContainsFunc(u.selectors, func(s *Selector) bool { return s.readsKey(key) })
}

func (s *Selector) readsKey(key []byte) bool { return s.allKeys || s.allowsKey(key, read) }

// MayListen reports whether a subscription to a channel or pattern may continue.
func (u *User) MayListen(name string, isPattern bool) bool {
	return slices.ContainsFunc(u.selectors, func(s *Selector) bool { return s.allowsChannel([]byte(name), isPattern) })
}

// MayRun reports whether any selector allows a command, which is given by its full name, for some arguments.
func (u *User) MayRun(name string) bool {
	return slices.ContainsFunc(u.selectors, func(s *Selector) bool {
		spec := s.catalog.byName[name]
		return spec != nil && s.allowed[spec.ID()]
	})
}

// IsAdmin reports whether the user counts as having @admin. A user keeps only the commands of a category, and may lack
// some, such as DEBUG. The test is therefore for those that reveal users, their addresses and settings.
func (u *User) IsAdmin() bool {
	return u.MayRun("acl|list") && u.MayRun("acl|log") && u.MayRun("config|get")
}

// unrestricted reports whether every check would succeed.
func (u *User) unrestricted() bool {
	return slices.ContainsFunc(u.selectors, func(s *Selector) bool {
		return s.allKeys && s.allChannels && !s.limitsDatabases && !slices.Contains(s.allowed, false)
	})
}

// Object returns the name of the denied command, key or channel.
func (v Verdict) Object(spec *core.Spec, args [][]byte) string {
	if v.Reason == DeniedCommand {
		return spec.FullName()
	}
	return string(args[v.Arg])
}

// Message returns the error text of a denial, without an error code.
func (v Verdict) Message(u *User, spec *core.Spec) string {
	if v.Reason == DeniedCommand {
		return "User " + u.name + " has no permissions to run the '" + spec.FullName() + "' command"
	}
	if v.Reason == DeniedDatabase {
		return "No permissions to access database"
	}
	return "No permissions to access a " + v.Reason.String()
}

// Explain is Message with the name of the key or channel, for ACL DRYRUN.
func (v Verdict) Explain(u *User, spec *core.Spec, args [][]byte) string {
	if v.Reason == DeniedCommand {
		return v.Message(u, spec)
	}
	if v.Reason == DeniedDatabase {
		return "User " + u.name + " has no permissions to access database " + v.Object(spec, args)
	}
	return "User " + u.name + " has no permissions to access the '" + v.Object(spec, args) + "' " + v.Reason.String()
}
