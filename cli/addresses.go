package cli

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
)

// This file turns the addresses of a command line into HOST:PORT, and moves what their URLs say into the options. So no
// subcommand sees a URL, and none can print its password.

// login collects how to connect to one side: the cluster, or the source of sync, compare or import.
type login struct {
	who    *client.Credentials
	tls    *tlsOptions
	prefix string // of the side's options, such as "--from-"

	asks        bool // for the password
	hasPassword bool // from an option, a URL or a question
	urlPassword bool
	plainURL    bool
	secureURL   bool
	database    string // of a URL
}

// take parses an address of the side.
func (l *login) take(word string) (topology.Address, error) {
	a, err := topology.ParseAddress(word)
	if err != nil || !a.URL {
		return a, err
	}
	switch {
	case a.Password != "" && (l.asks || l.hasPassword && l.who.Password != a.Password):
		return a, topology.Usagef("the URL of %s has a password, and so has %spass, %saskpass or another URL: specify only one", a, l.prefix, l.prefix)
	case a.User != "" && l.who.User != "" && l.who.User != a.User:
		return a, topology.Usagef("the URL of %s has another user than %suser or another URL: specify only one", a, l.prefix)
	case a.TLS && l.plainURL || !a.TLS && l.secureURL:
		return a, topology.Usagef("the URLs of one cluster must all use TLS, or none of them")
	case a.Database != "" && l.database != "" && l.database != a.Database:
		return a, topology.Usagef("the URLs of one cluster have different database numbers")
	}
	if a.Password != "" {
		l.who.Password = a.Password
		l.hasPassword = true
		l.urlPassword = true
	}
	l.who.User = cmp.Or(l.who.User, a.User)
	l.database = cmp.Or(l.database, a.Database)
	l.secureURL = a.TLS
	l.plainURL = !a.TLS
	return a, nil
}

// hostPort is take for an address that is dialed. A host without a port has that of its node in the profile p, or the default.
func (l *login) hostPort(word string, p *loadedProfile) (string, error) {
	a, err := l.take(word)
	if err != nil {
		return "", err
	}
	known := p.nodesOn(a.Host)
	switch {
	case a.Port != 0 || a.URL || len(known) == 0:
		return a.HostPort(), nil
	case len(known) > 1:
		return "", topology.Usagef("the profile has %d nodes on %s: specify the port, as in %s", len(known), a.Host, known[0])
	}
	return known[0], nil
}

var (
	urlStart = regexp.MustCompile(`(?i)(^|,)[a-z]+://`)
	urlEnd   = regexp.MustCompile(`^(?s:.*@)?[^,=]*`) // A password may contain commas.
)

// takeNodes replaces the URLs in a comma-separated list of NODE or NODE=WEIGHT.
func (l *login) takeNodes(list string) (string, error) {
	starts := urlStart.FindAllStringSubmatchIndex(list, -1)
	for _, start := range slices.Backward(starts) { // Later URLs are gone, so the last @ belongs to this one.
		from := start[3]
		url := urlEnd.FindString(list[from:])
		a, err := l.take(url)
		if err != nil {
			return "", err
		}
		list = list[:from] + a.HostPort() + list[from+len(url):]
	}
	return list, nil
}

// takeNodeOptions replaces the URLs in the options that name nodes.
func (l *login) takeNodeOptions(v *subcommand, o *options) (err error) {
	values := []*string{&o.primary, &o.winner}
	if v.name == "reshard" {
		values = append(values, &o.from, &o.to)
	}
	for i := range o.remove {
		values = append(values, &o.remove[i])
	}
	for _, value := range values {
		if *value, err = l.takeNodes(*value); err != nil {
			return err
		}
	}
	for _, list := range []*[]string{&o.skip, &o.weights} {
		if len(*list) == 0 {
			continue
		}
		joined, err := l.takeNodes(strings.Join(*list, ","))
		if err != nil {
			return err
		}
		*list = strings.Split(joined, ",")
	}
	return nil
}

// takeAddresses rewrites the arguments and options of a subcommand that name nodes.
func takeAddresses(v *subcommand, a *arguments, o *options, cluster, source *login) (err error) {
	if v.name == "archive" { // Its URL is that of a store.
		return nil
	}
	if topology.IsNodeURL(o.from) && v.name == "restore" {
		return topology.Usagef("--from must be a backup or an archive. To copy a running server, use the sync subcommand")
	}
	if topology.IsNodeURL(o.to) && v.name == "backup" {
		return topology.Usagef("--to must be a directory or an s3:// URL. To copy to a running server, use the sync subcommand")
	}
	if a.address != nil {
		if a.address[0], err = cluster.hostPort(a.address[0], o.loaded); err != nil {
			return err
		}
	}
	for i, word := range a.rest {
		switch v.name {
		case "create", "add-node":
			a.rest[i], err = cluster.hostPort(word, o.loaded)
		case "compare":
			a.rest[i], err = source.hostPort(word, nil)
		case "del-node", "voters":
			a.rest[i], err = cluster.takeNodes(word)
		}
		if err != nil {
			return err
		}
	}
	if o.from != "" && (v.name == "sync" || v.name == "import") {
		if o.from, err = source.hostPort(o.from, nil); err != nil {
			return err
		}
	}
	return cluster.takeNodeOptions(v, o)
}

// useDatabases applies the database numbers of URLs, or refuses them. Otherwise a subcommand would copy or replace
// databases that the user has not named.
func useDatabases(v *subcommand, o *options, source, target string) error {
	number := cmp.Or(source, target)
	switch maps := v.name == "sync" || v.name == "compare"; {
	case number == "":
		return nil
	case maps && len(o.databases) > 0:
		return topology.Usagef("--map-db and a database number in a URL are mutually exclusive")
	case maps && source != "" && target != "":
		o.typed = append(o.typed, typedOption{"map-db", source + "=" + target, true}) // Recommended commands have no URLs.
		return o.databases.Add(source + "=" + target)
	case maps:
		return topology.Usagef("only one URL has a database number. To use all databases, remove /%s. To use only that one, replace it with --map-db %s=%s",
			number, cmp.Or(source, "0"), cmp.Or(target, "0"))
	case v.name == "restore":
		return topology.Usagef("restore does not take a database number in a URL: remove /%s. To restore only into that database, add --map-db 0=%s", number, number)
	case v.name == "call" && number != "0":
		return topology.Usagef("call runs in database 0: remove /%s from the URL", number)
	case number != "0" || v.name == "backup" || v.name == "import":
		return topology.Usagef("%s is not limited to one database: remove /%s from the URL", v.name, number)
	}
	return nil
}

// resolveLogins completes the logins in o from URLs and the profile. It returns the options that a recommended command
// needs to connect in the same way, and whether that command uses the profile.
func resolveLogins(v *subcommand, a *arguments, o *options, getenv func(string) string) (flags []string, profiled bool, err error) {
	cluster := &login{who: &o.who, tls: &o.tls, prefix: "--", asks: o.askPass, hasPassword: o.askPass || o.has("pass")}
	source := &login{who: &o.fromWho, tls: &o.fromTLS, prefix: "--from-", asks: o.fromAskPass, hasPassword: o.fromAskPass || o.has("from-pass")}
	if err := takeAddresses(v, a, o, cluster, source); err != nil {
		return nil, false, err
	}
	if err := useDatabases(v, o, source.database, cluster.database); err != nil {
		return nil, false, err
	}
	if v.name == "import" && o.tls.on && o.fromTLS == (tlsOptions{}) && !source.plainURL {
		o.fromTLS = o.tls
	}
	o.tls.on = o.tls.on || cluster.secureURL
	o.fromTLS.on = o.fromTLS.on || source.secureURL
	p := o.loaded
	if p == nil {
		return append(profileFlags(o.profile, getenv), connectionFlags(*o, getenv)...), false, nil
	}
	if cluster.urlPassword && o.who.User == "" && p.User != "" {
		o.who.User = "default"
	}
	explicit := *o
	explicit.askPass = cluster.hasPassword // The profile has precedence over REDISCLI_AUTH.
	if err := p.fill(cluster); err != nil {
		return nil, false, err
	}
	if p.TLS && !o.tls.on { // Only a URL can turn the profile's TLS off, and recommended commands have none.
		return append(profileFlags("", getenv), connectionFlags(*o, getenv)...), false, nil
	}
	return append(profileFlags(p.path, getenv), connectionFlags(explicit, getenv)...), true, nil
}

// profileFlags returns the option that selects a profile, unless the environment does.
func profileFlags(path string, getenv func(string) string) []string {
	if path == getenv(profileVariable) {
		return nil
	}
	return []string{"--profile", path}
}

// resolveArguments returns the arguments for a subcommand's run function. If they lack the cluster's address, it asks the
// nodes of the profile.
func resolveArguments(v *subcommand, a arguments, access *topology.Access, o *options) ([]string, error) {
	if a.address != nil {
		return v.joinArguments(a.address[0], a.rest), nil
	}
	o.loaded.gaveAddress = true
	if v.fromProfile != nil {
		return v.fromProfile(access, o, a.rest)
	}
	addr, err := o.loaded.entry(access, o)
	return v.joinArguments(addr, a.rest), err
}

// withoutLogin removes the user and the password from a word that has a URL.
func withoutLogin(word string) string {
	start, end := strings.Index(word, "://"), strings.LastIndexByte(word, '@')
	if start < 0 || end < start {
		return word
	}
	return word[:start+len("://")] + word[end+1:]
}
