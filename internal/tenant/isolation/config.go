package isolation

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/config"
	"clusternode/internal/command/core"
	"clusternode/internal/encoding/glob"
	"clusternode/internal/tenant"
	"clusternode/resp"
	"clusternode/slots"
)

// visibleDirectives match the node's directives that decide how a tenant's commands behave.
var visibleDirectives = []string{
	"*-max-listpack-*", "*-max-ziplist-*", "set-max-intset-entries", "hll-sparse-max-bytes", "stream-node-max-*",
	"proto-max-bulk-len", "timeout", "appendonly", "appendfsync", "save", "latency-tracking*", "stream-idmp-*",
}

func configGet(x *core.Ctx, l *login) {
	pairs := []config.Pair{{Name: "databases", Value: strconv.Itoa(slots.TenantDatabases)}, {Name: "cluster-enabled", Value: "no"}}
	d := l.account.Tenant().Definition()
	for _, name := range tenant.SettingNames {
		pairs = append(pairs, config.Pair{Name: name, Value: d.Get(name)})
	}
	pairs = slices.DeleteFunc(append(pairs, x.Env.Config.Get(visibleDirectives...)...), func(p config.Pair) bool {
		return !slices.ContainsFunc(x.Args[2:], func(pattern []byte) bool { return glob.MatchFold(pattern, []byte(p.Name)) })
	})
	x.W.Map(len(pairs))
	for _, p := range pairs {
		x.W.BulkString(p.Name)
		x.W.BulkString(p.Value)
	}
}

// CheckRequirepass refuses a CONFIG SET that would give the default user's access to everybody, or to a tenant.
func CheckRequirepass(tenants *tenant.Registry, pairs []config.Pair) error {
	for _, p := range pairs {
		if strings.EqualFold(p.Name, "requirepass") && len(tenants.All()) > 0 && (p.Value == "" || tenants.WithPassword(p.Value) != nil) {
			return &config.SetError{Arg: "requirepass", Reason: "the default user can read the keys of all tenants, so it needs a password that no tenant has"}
		}
	}
	return nil
}

// Each change is synced on all voters, so a tenant gets 10 per second, and 200 at once.
const changeCost, changeBurst = 100 * time.Millisecond, 20 * time.Second

// configSet accepts the current value of any setting, so that an application can insist on its eviction policy.
func (g *guard) configSet(x *core.Ctx, l *login) {
	d := l.account.Tenant().Definition()
	wanted, err := changed(d.Settings, x.Args[2:])
	switch now := int64(time.Since(g.started)); {
	case err != nil || wanted == d.Settings:
	case x.C.Has(core.ClientInExec): // it would wait for the voters while it holds a slot
		err = errors.New(resp.ErrNotInMulti)
	case l.changes.Spend(0, now) > now+int64(changeBurst):
		err = errors.New("ERR A tenant can change its configuration at most 10 times per second")
	default:
		l.changes.Spend(int64(changeCost), now)
		err = g.o.Change(d.ID, func(s *tenant.Settings) error { s.Notify = wanted.Notify; return nil })
	}
	if err != nil {
		x.W.Error(err.Error())
		return
	}
	x.W.OK()
}

// changed applies the arguments of CONFIG SET. Its error is a reply.
func changed(s tenant.Settings, args [][]byte) (tenant.Settings, error) {
	if len(args)%2 != 0 {
		return s, errors.New(resp.ErrSyntax)
	}
	for pair := range slices.Chunk(args, 2) {
		var err error
		name, value := strings.ToLower(string(pair[0])), string(pair[1])
		if next := s; name == "notify-keyspace-events" {
			s.Notify, err = config.ParseNotify(value)
		} else if next.Set(name, value) != nil || next != s {
			err = errors.New("a tenant can change only notify-keyspace-events")
		}
		if err != nil {
			return s, errors.New("ERR " + (&config.SetError{Arg: name, Reason: err.Error()}).Error())
		}
	}
	return s, nil
}
