package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/admin/configure"
	"clusternode/internal/admin/tenants"
	"clusternode/internal/admin/topology"
	"clusternode/internal/command/errtext"
	"clusternode/internal/encoding/units"
	"clusternode/internal/overview"
	"clusternode/internal/tenant"
)

var (
	tenantSettings = []string{"maxmemory", "maxmemory-policy", "maxclients", "rate-limit", "script-time-limit",
		"notify-keyspace-events", "managed-by"}
	tenantOptions = slices.Concat([]string{"sharded"}, tenantSettings,
		[]string{"new-file", "if-needed", "finish", "except"})
	tenantPassword = credential{name: "password", variable: "CLUSTERNODE_TENANT_PASSWORD"}
)

var tenantSubcommand = subcommand{
	name: "tenant", args: "HOST:PORT ACTION [NAME]", least: 2, most: 3,
	summary: "Give an application its own URL, databases and limits",
	description: `ACTION is add, list, set, lock, remove or rotate-password.

"add" creates a tenant, and prints its URL with a generated password, which
cannot be shown again. To choose the password, use --new-file or
CLUSTERNODE_TENANT_PASSWORD. "set" changes limits; 0 removes one. "list" shows
the usage, summed over the shards. "remove" deletes a tenant and all its keys.

"rotate-password" adds a password. When all clients use it, repeat the command
with --finish to remove the older ones and close their connections.

"lock" removes all passwords and closes all connections, but keeps the keys. A
new password unlocks the tenant. With --managed-by instead of NAME, it locks the
tenants that were given that option, unless --except names them.

Tenants need fixed voters, an authenticated cluster bus, a password for the
default user, and proxy-port or proxy-tls-port. See docs/develop/tenants.md.`,
	example: "clusternode cluster tenant 10.0.0.1:7000 add jobs --maxmemory 1gb\n" +
		"clusternode cluster tenant 10.0.0.1:7000 set jobs --rate-limit 5000\n" +
		"clusternode cluster tenant 10.0.0.1:7000 list",
	options: slices.Concat(tenantOptions, []string{"timeout", "yes"}),
	means: map[string][2]string{
		"new-file":  {"FILE", "read the tenant's password from this file; - is standard input"},
		"if-needed": {"", "if the tenant exists, apply the given limits and add the given password"},
		"finish":    {"", "remove all passwords but the newest"},
		"timeout":   {"MILLISECONDS", "wait this long for a new cluster to form (default: a minute, if the autopilot is forming it)"},
	},
	run: runTenant,

	split: aroundAction(action{name: "list", operand: isTenantName, optional: true}, action{name: "add", operand: isTenantName},
		action{name: "lock", operand: isTenantName, optional: true},
		action{name: "set", operand: isTenantName}, action{name: "remove", operand: isTenantName}, action{name: "rotate-password", operand: isTenantName}),
}

// isTenantName only tells a name from an address. tenants.Request checks it.
func isTenantName(word string) bool { return !strings.ContainsAny(word, ".:") }

// tenantSetting is the option for one of tenantSettings.
func tenantSetting(name, arg, help string) option {
	return option{[]string{name}, arg, help, func(o *options, value string) error {
		switch name { // The nodes take only the syntax of redis.conf.
		case "maxmemory":
			if bytes, err := units.ParseSize(value); err == nil {
				value = strconv.FormatInt(bytes, 10)
			}
		case "script-time-limit":
			if milliseconds, ok := parseMilliseconds(value); ok {
				value = strconv.Itoa(milliseconds)
			}
		}
		o.tenantSettings = append(o.tenantSettings, name, value)
		return nil
	}}
}

func addExceptedTenant(o *options, name string) error {
	o.exceptTenants = append(o.exceptTenants, name)
	return tenant.CheckName(name)
}

// tenantActions have the ones of tenantOptions that they take.
var tenantActions = map[string]struct {
	options []string
	run     func(*tenantRun) (any, error)
}{
	"add":             {append([]string{"sharded", "new-file", "if-needed"}, tenantSettings...), (*tenantRun).add},
	"list":            {nil, (*tenantRun).list},
	"set":             {tenantSettings, (*tenantRun).set},
	"lock":            {[]string{"managed-by", "except"}, (*tenantRun).lock},
	"remove":          {nil, (*tenantRun).remove},
	"rotate-password": {[]string{"new-file", "finish"}, (*tenantRun).rotate},
}

// tenantRun is one run of the subcommand.
type tenantRun struct {
	tenants.Request
	except  []string
	view    *topology.View
	cluster *tenants.Cluster
	out     *printer
	given   func(option string) bool
	confirm func(question string) error
}

func runTenant(s *session) (_ any, err error) {
	r := &tenantRun{Request: tenants.Request{Sharded: s.o.sharded, Settings: s.o.tenantSettings}, out: s.out, given: s.given, confirm: s.confirm}
	r.except = s.o.exceptTenants
	if err := r.parse(s.args[1], s.args[2:]); err != nil {
		return nil, err
	}
	if s.given("new-file") || s.std.Getenv(tenantPassword.variable) != "" {
		if r.Password, err = tenantPassword.read(s); err != nil {
			return nil, err
		}
		if err := tenants.CheckPassword(r.Password); err != nil {
			return nil, topology.Usagef("%v", err)
		}
	}
	var limit time.Duration
	if s.given("timeout") {
		limit = s.o.timeout
	}
	if r.view, err = configure.Connect(&s.Access, s.args[0], limit); err != nil {
		return nil, fmt.Errorf("cannot reach the cluster's shared state, which holds the tenants: %w", err)
	}
	defer r.view.Close()
	r.cluster = tenants.In(r.view, s.args[0])
	return tenantActions[s.args[1]].run(r)
}

func (r *tenantRun) parse(action string, names []string) error {
	known, ok := tenantActions[action]
	locksManaged := action == "lock" && r.given("managed-by")
	if !ok || len(names) == 0 && action != "list" && !locksManaged {
		return topology.Usagef("usage: clusternode cluster tenant HOST:PORT list, " +
			"or add|set|lock|remove|rotate-password NAME")
	}
	for _, name := range tenantOptions {
		if r.given(name) && !slices.Contains(known.options, name) {
			return topology.Usagef("tenant %s does not take --%s", action, name)
		}
	}
	if action == "lock" && len(names) > 0 && (locksManaged || r.given("except")) {
		return topology.Usagef("tenant lock takes either a NAME, or --managed-by and --except")
	}
	if locksManaged && r.manager() == "" {
		return topology.Usagef("tenant lock needs a name after --managed-by")
	}
	if action == "set" && len(r.Settings) == 0 {
		return topology.Usagef("tenant set needs a setting, such as --maxmemory 1gb")
	}
	if len(names) > 0 {
		r.Name = names[0]
		if err := r.Check(); err != nil {
			return topology.Usagef("%v", err)
		}
	}
	return nil
}

func (r *tenantRun) add() (any, error) {
	add := r.cluster.Add
	if r.given("if-needed") {
		add = r.cluster.Ensure
	}
	login, err := add(r.Request)
	if err != nil {
		return nil, err
	}
	r.out.okf("Tenant %s is ready.", r.Name)
	r.printLogin(login)
	r.warnIfCacheNeverEvicts()
	return login, nil
}

// warnIfCacheNeverEvicts tells that a tenant does not inherit the eviction policy of the nodes.
func (r *tenantRun) warnIfCacheNeverEvicts() {
	policy := r.view.SharingNode().Setting("maxmemory-policy")
	if r.given("maxmemory-policy") || r.given("if-needed") || policy == "" || policy == "noeviction" {
		return
	}
	r.out.warnAlways("Unlike the nodes, this tenant never evicts keys. To make it a cache, run:" + r.view.Command("tenant", "set", r.Name, "--maxmemory-policy", policy))
}

func (r *tenantRun) printLogin(login tenants.Login) {
	if login.URL == "" {
		r.out.warnAlways("No node reports a proxy port, so no client can connect. Set proxy-port or proxy-tls-port on the nodes, and restart them.")
	} else {
		r.out.verbatim("URL:      " + login.URL)
	}
	if login.Password == "" {
		return
	}
	r.out.verbatim("Password: " + login.Password)
	r.out.sayf("Save the password now. It cannot be shown again.")
	if r.out.quiet && !r.out.json { // it would be lost otherwise
		fmt.Fprintln(r.out.out, cmp.Or(login.URL, login.Password))
	}
}

func (r *tenantRun) set() (any, error) {
	if err := r.cluster.Set(r.Request); err != nil {
		return nil, err
	}
	r.out.okf("Tenant %s was changed.", r.Name)
	return nil, nil
}

func (r *tenantRun) rotate() (any, error) {
	if r.given("finish") {
		return nil, r.retire()
	}
	login, err := r.cluster.Rotate(r.Request)
	if err != nil {
		return nil, err
	}
	r.out.okf("The password was added. When all clients use it, remove the older ones:%s", r.view.Command("tenant", "rotate-password", r.Name, "--finish"))
	r.printLogin(login)
	return login, nil
}

func (r *tenantRun) retire() error {
	const question = "Clients of tenant %s with an older password will be disconnected. Do all use the newest?"
	if err := r.confirm(fmt.Sprintf(question, r.Name)); err != nil {
		return err
	}
	if err := r.cluster.Retire(r.Request); err != nil {
		return err
	}
	r.out.okf("Tenant %s has only its newest password.", r.Name)
	return nil
}

// manager returns the value of --managed-by, which is the only setting that lock takes.
func (r *tenantRun) manager() string { return r.Settings[len(r.Settings)-1] }

func (r *tenantRun) lock() (any, error) {
	which := "tenant " + r.Name
	if r.Name == "" {
		which = "the tenants that are managed by " + r.manager()
	}
	if len(r.except) > 0 {
		which += ", except " + strings.Join(r.except, ", ")
	}
	if err := r.confirm("Remove the passwords and disconnect the clients of " + which + "?"); err != nil {
		return nil, err
	}
	locked, err := r.lockTenants()
	for _, name := range locked {
		r.out.okf("Tenant %s is locked, and keeps its keys. To unlock it, run:%s", name,
			r.view.Command("tenant", "rotate-password", name))
	}
	if err != nil {
		return nil, err
	}
	if len(locked) == 0 {
		r.out.okf("No tenant had to be locked.")
	}
	return map[string]any{"locked": append([]string{}, locked...)}, nil
}

func (r *tenantRun) lockTenants() ([]string, error) {
	if r.Name == "" {
		return r.cluster.LockManaged(r.manager(), r.except)
	}
	if err := r.cluster.Lock(r.Name); err != nil {
		return nil, err
	}
	return []string{r.Name}, nil
}

func (r *tenantRun) remove() (any, error) {
	list, err := r.usage()
	if err != nil {
		return nil, err
	}
	question := fmt.Sprintf("Tenant %s has %s and %s. Remove it, and delete all its keys?",
		r.Name, errtext.Count(int(list[0].Keys), "key"), errtext.Count(int(list[0].Clients), "client"))
	if err := r.confirm(question); err != nil {
		return nil, err
	}
	if err := r.cluster.Remove(r.Name); err != nil {
		return nil, err
	}
	r.out.okf("Tenant %s was removed.", r.Name)
	return nil, nil
}

// usage returns the named tenant, or all of them.
func (r *tenantRun) usage() ([]overview.Tenant, error) {
	list, err := r.view.TenantUsage()
	if missing := len(r.view.Nodes) - len(r.view.Alive()); missing > 0 {
		r.out.warnAlways(fmt.Sprintf("The usage leaves out %s.", errtext.Count(missing, "unreachable node")))
	}
	if err != nil || r.Name == "" {
		return list, err
	}
	if list = slices.DeleteFunc(list, func(t overview.Tenant) bool { return t.Name != r.Name }); len(list) == 0 {
		return nil, fmt.Errorf("the cluster has no tenant %s", r.Name)
	}
	return list, nil
}

func (r *tenantRun) list() (any, error) {
	list, err := r.usage()
	if err != nil {
		return nil, err
	}
	var rows [][]string
	for _, t := range list {
		where, memory, clients, rate := cmp.Or(t.Primary, "-"), topology.FormatBytes(t.Memory), strconv.FormatInt(t.Clients, 10), "-"
		if t.Sharded {
			where = "all"
		}
		if t.MaxMemory > 0 {
			memory += "/" + topology.FormatBytes(t.MaxMemory)
		}
		if t.MaxClients > 0 {
			clients += fmt.Sprint("/", t.MaxClients)
		}
		if t.RateLimit > 0 {
			rate = fmt.Sprint(t.RateLimit, "/s")
		}
		keys := strconv.FormatInt(t.Keys, 10)
		if !t.Sharded && t.Primary == "" {
			keys, memory = "?", "?"
		}
		if t.Passwords == 0 {
			clients = "locked"
		}
		rows = append(rows, []string{t.Name, where, keys, memory, t.Policy, clients, rate})
	}
	if len(rows) == 0 {
		r.out.sayf("The cluster has no tenants.")
	} else {
		r.out.table("TENANT PRIMARY KEYS MEMORY POLICY CLIENTS RATE-LIMIT", rows)
	}
	return map[string]any{"tenants": list}, nil
}
