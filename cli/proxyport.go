package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"clusternode/internal/admin/topology"
	"clusternode/internal/encoding/safetext"
)

// adviseClientPort adds the command to type to an error about a proxy port.
func adviseClientPort(err error, v *subcommand, args []string, o *options, flags []string) error {
	proxy, ok := errors.AsType[*topology.ProxyPortError](err)
	if !ok {
		return err
	}
	isSource := o.from == proxy.Addr || v.name == "compare" && args[0] == proxy.Addr
	side := "--"
	if isSource {
		side = "--from-"
	}
	addr := proxy.ClientAddr
	line := slices.Concat(flags, sourceFlags(o), repeatedOptions(o))
	switch {
	case proxy.Tenant != "":
		addr = "HOST:PORT"
		line = withoutFlags(line, side, "user", "askpass")
		if isSource || o.loaded == nil {
			line = append(line, side+"askpass")
		}
		if option := side + "tenant"; slices.Contains(v.options, option[2:]) && !slices.Contains(line, option) {
			line = append(line, option, proxy.Tenant)
		}
	case !proxy.ClientTLS:
		line = withoutFlags(line, side, "tls", "insecure", "sni", "cacert", "cert", "key")
	case !slices.Contains(line, side+"tls") && (isSource || !o.tls.on):
		line = append(line, side+"tls", side+"cacert", "FILE")
	}
	intro := "Run:"
	if mayHaveSecret(v, args) {
		intro, args = "Run this, followed by the other arguments:", args[:1]
	}
	line = append(line, args...)
	for i, word := range line {
		if word == proxy.Addr {
			line[i] = addr
		}
	}
	return fmt.Errorf("%w\n%s%s", err, intro, topology.CommandLine(nil, v.name, line...))
}

// mayHaveSecret reports whether the arguments are a command or directives that may contain a password.
func mayHaveSecret(v *subcommand, args []string) bool {
	suspect := func(word string) bool {
		return safetext.SuggestsSecret(word) || strings.EqualFold(word, "acl") || strings.HasPrefix(word, ">")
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
