package cli

import (
	"errors"
	"fmt"
	"strings"

	"clusternode/internal/admin/client"
)

// explain adds to an error of a connection what the user can do about it, in terms of the options.
func explain(err error) error {
	var reply *client.ReplyError
	var closed client.ClosedError
	var handshake client.HandshakeError
	switch {
	case errors.As(err, &closed):
		return client.LostError{Cause: errors.New(strings.Replace(closed.Error(), "TLS or a client certificate", "TLS (--tls) or a client certificate (--cert, --key)", 1))}
	case errors.As(err, &handshake):
		return fmt.Errorf("%s did not answer the TLS handshake: specify its tls-port, or omit --tls", handshake.Addr)
	case !errors.As(err, &reply):
		return err
	}
	advice := ""
	switch text := reply.Text; {
	case strings.Contains(text, "cluster support disabled"):
		advice = "the node is not in cluster mode: start it with --cluster-enabled yes, or, if this is a proxy port, specify its client port"
	case strings.Contains(text, "the password of a tenant"):
		advice = "this tool needs an administrator's login here; backup, restore, sync and compare select a tenant with --tenant"
	case strings.HasPrefix(text, "NOAUTH"):
		advice = "specify the password with -a, --askpass or REDISCLI_AUTH, or use --profile"
	case strings.HasPrefix(text, "WRONGPASS"):
		advice = "check --user and the password (-a, --askpass or REDISCLI_AUTH), which must be valid on every node"
	case strings.HasPrefix(text, "NOPERM"):
		advice = "use --user to select a user with this permission (see docs/security/acl.md)"
	case strings.Contains(text, "without any password configured"):
		advice = "the node has no password: omit -a and --askpass, and unset REDISCLI_AUTH"
	case strings.HasPrefix(text, "MOVED"):
		advice = "the node does not serve this slot"
	case strings.HasPrefix(text, "LOADING"):
		advice = "try again when the node has loaded its dataset"
	default:
		return err
	}
	return &client.ReplyError{Addr: reply.Addr, Text: reply.Text + "; " + advice}
}

// explainSource replaces the advice on an authentication error of import's source, which has its own options.
func explainSource(err error) error {
	var reply *client.ReplyError
	if !errors.As(err, &reply) {
		return err
	}
	text, _, _ := strings.Cut(reply.Text, "; ")
	switch {
	case strings.HasPrefix(text, "NOAUTH"), strings.HasPrefix(text, "WRONGPASS"), strings.HasPrefix(text, "NOPERM"):
		return &client.ReplyError{Addr: reply.Addr, Text: text + "; specify the source's credentials with --from-pass or --from-askpass, and --from-user"}
	case strings.Contains(text, "without any password configured"):
		return &client.ReplyError{Addr: reply.Addr, Text: text + "; the source has no password: omit --from-pass and --from-askpass"}
	}
	return err
}

// connectionFlags returns the options that another command needs to connect as this one does. A password from the
// command line is never repeated, so the other command asks for it.
func connectionFlags(o options, getenv func(string) string) (flags []string) {
	value := func(name, v string) {
		if v != "" {
			flags = append(flags, name, v)
		}
	}
	toggle := func(name string, on bool) {
		if on {
			flags = append(flags, name)
		}
	}
	value("--user", o.who.User)
	toggle("--askpass", o.askPass || o.who.Password != "" && o.who.Password != getenv("REDISCLI_AUTH"))
	toggle("--tls", o.tls.on)
	toggle("--insecure", o.tls.insecure)
	value("--sni", o.tls.sni)
	value("--cacert", o.tls.cacert)
	value("--cert", o.tls.cert)
	value("--key", o.tls.key)
	return flags
}
