package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"clusternode/internal/admin/topology"
	"clusternode/internal/encoding/safetext"
)

// adviseClientPort adds the command to type to an error about a proxy port. That command must work on the same data as
// the typed one. If there is no such command, the advice has none.
func adviseClientPort(err error, v *subcommand, args []string, o *options, access *topology.Access) error {
	proxy, ok := errors.AsType[*topology.ProxyPortError](err)
	if !ok {
		return err
	}
	source, target := sides(v, args, o)
	isSource := source == proxy.Addr
	side := "--"
	if isSource {
		side = "--from-"
	}
	addr := proxy.ClientAddr
	line := slices.Concat(access.Flags, sourceFlags(o), repeatedOptions(o))
	switch {
	case proxy.Tenant != "":
		if source == target || !canSelectTenant(v, o, proxy.Tenant, isSource) { // With one address, the side is unknown.
			return withTenantAlternative(err, v)
		}
		addr = "HOST:PORT"
		line = withoutFlags(line, side, "user", "askpass")
		if isSource || !access.Profile {
			line = append(line, side+"askpass")
		}
		if option := side + "tenant"; !o.has(option[2:]) {
			line = append(line, option, proxy.Tenant)
		}
	case !proxy.ClientTLS:
		line = withoutFlags(line, side, "tls", "insecure", "sni", "cacert", "cert", "key")
	case !slices.Contains(line, side+"tls") && (isSource || !o.tls.on):
		line = append(line, side+"tls", side+"cacert", "FILE")
	}
	if v.name == "import" && slices.Contains(line, "--tls") && !o.fromTLS.on { // --tls would apply to the source, too.
		line = append(withoutFlags(line, "--", "from"), "--from", "redis://"+o.from)
	}
	if o.endOfOptions {
		line = append(line, "--")
	}
	intro := "Run:"
	var data []string // may contain the address without meaning the node
	switch {
	case mayHaveSecret(v, args):
		intro = "Run this, followed by the other arguments:"
		args = args[:1]
	case v.name == "call":
		data = args[1:]
		args = args[:1]
	}
	line = append(line, args...)
	for i, word := range line {
		if word == proxy.Addr {
			line[i] = addr
		}
	}
	return fmt.Errorf("%w\n%s%s", err, intro, topology.CommandLine(nil, v.name, append(line, data...)...))
}

// sides returns the addresses of a subcommand that has a source. For other subcommands, source is empty.
func sides(v *subcommand, args []string, o *options) (source, target string) {
	switch v.name {
	case "compare":
		return args[0], args[1]
	case "sync", "import":
		return o.from, args[0]
	}
	return "", args[0]
}

// canSelectTenant reports whether --tenant or --from-tenant limits an administrator to what the tenant's login has selected.
func canSelectTenant(v *subcommand, o *options, tenant string, isSource bool) bool {
	option, typed := "tenant", o.scope.Tenant
	if isSource {
		option, typed = "from-tenant", o.scope.FromTenant
	}
	switch {
	case !slices.Contains(v.options, option):
		return false
	case typed != "":
		return typed == tenant
	case !isSource && (v.name == "sync" || v.name == "compare"): // Without --from-tenant, --tenant also changes the source.
		return o.scope.FromTenant != ""
	}
	return true
}

// withTenantAlternative says how a tenant can do the work of a subcommand.
func withTenantAlternative(err error, v *subcommand) error {
	switch v.name {
	case "call":
		return fmt.Errorf("%w\nWith an administrator's login, call does not run in the tenant's databases. To run a command there, use redis-cli -u URL with the tenant's URL", err)
	case "import":
		return fmt.Errorf("%w\nWith an administrator's login, import does not write to the tenant's databases. To copy a server into a tenant, use sync --tenant NAME", err)
	case "sync", "compare":
		return fmt.Errorf("%w\nWith an administrator's login, select the target's tenant with --tenant, and the source's with --from-tenant", err)
	}
	return err
}

// mayHaveSecret reports whether the arguments are a command or directives that may contain a password.
func mayHaveSecret(v *subcommand, args []string) bool {
	suspect := func(word string) bool {
		return safetext.SuggestsSecret(word) || strings.EqualFold(word, "acl") || strings.HasPrefix(word, ">") || withoutLogin(word) != word
	}
	return (v.name == "call" || v.name == "configure") && slices.ContainsFunc(args[1:], suspect)
}

// repeatedOptions returns the options of the command line, except those for connections.
func repeatedOptions(o *options) (words []string) {
	for _, t := range o.typed {
		if t.ofConnection() || slices.Contains(sourceOptions, t.name) {
			continue
		}
		words = append(words, "--"+t.name)
		switch {
		case t.name == "from":
			words = append(words, o.from)
		case t.hasValue:
			words = append(words, withoutLogin(t.value))
		}
	}
	return words
}

// sourceFlags is connectionFlags for the source.
func sourceFlags(o *options) []string {
	flags := connectionFlags(options{who: o.fromWho, tls: o.fromTLS, askPass: o.fromAskPass}, func(string) string { return "" })
	for i, word := range flags {
		if name, ok := strings.CutPrefix(word, "--"); ok && slices.Contains(sourceOptions, "from-"+name) {
			flags[i] = "--from-" + name
		}
	}
	return flags
}

// withoutFlags removes options, and their values, from a command line.
func withoutFlags(line []string, prefix string, names ...string) []string {
	for _, name := range names {
		at := slices.Index(line, prefix+name)
		if at < 0 {
			continue
		}
		words := 1
		if findOption(name).arg != "" {
			words = 2
		}
		line = slices.Delete(line, at, min(at+words, len(line)))
	}
	return line
}
