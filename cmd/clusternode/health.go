package main

import (
	"context"
	"crypto/tls"
	"errors"
	"flag"
	"fmt"
	"io"
	"net"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/cmdhelp"
	"clusternode/internal/admin/topology"
	"clusternode/internal/encoding/safetext"
	"clusternode/internal/netx"
)

func healthCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "health [PORT|HOST:PORT|URL]",
		Short: "check that a node responds",
		Long: `Sends PING to a node (default 127.0.0.1:6379), for container health checks. A
node that requires a password or a client certificate, is at maxclients, or has
lost its primary, is healthy; a node that is loading its data or cannot execute
commands is not. For a sentinel, give its port, usually 26379.

If the node closes the connection, the check is repeated with TLS. The node may
log failed handshakes; --tls, with --cert and --key if it requires them, avoids
that. So does a rediss:// URL. The node's certificate is not verified, so the
login of a URL is never sent.

The exit status is 0 if the node is healthy, 1 if it is not, and 2 if the
command line is invalid.`,
		ValidArgsFunction: cobra.NoFileCompletions,
	}
	c.Flags().AddGoFlagSet(healthFlags(new(healthOptions)))
	return c
}

// healthOptions is the command line of health.
type healthOptions struct {
	addr      string
	tls       bool
	cert, key string
}

func healthFlags(o *healthOptions) *flag.FlagSet {
	f := flag.NewFlagSet("health", flag.ContinueOnError)
	f.SetOutput(io.Discard)
	f.BoolVar(&o.tls, "tls", false, "connect only with TLS")
	f.StringVar(&o.cert, "cert", "", "present the client certificate in `FILE`; implies --tls")
	f.StringVar(&o.key, "key", "", "read the certificate's private key from `FILE`")
	return f
}

// parseHealth accepts options before and after the address.
func parseHealth(args []string) (o healthOptions, err error) {
	f := healthFlags(&o)
	node := topology.Address{Host: "127.0.0.1"}
	if err := f.Parse(args); err != nil {
		return o, err
	}
	if f.NArg() > 0 {
		if node, err = topology.ParseAddress(f.Arg(0)); err != nil {
			return o, err
		}
		// A single word is more likely a mistyped port, which has always been a usage error.
		if word := f.Arg(0); word == node.Host && word != "localhost" && !strings.ContainsAny(word, ".:") {
			return o, fmt.Errorf("%q is not a port. For a host with that name, write %s", word, node.HostPort())
		}
		if err := f.Parse(f.Args()[1:]); err != nil {
			return o, err
		}
	}
	o.addr = node.HostPort()
	o.tls = o.tls || o.cert != "" || node.TLS
	switch {
	case f.NArg() > 0:
		return o, errors.New("specify only one address")
	case (o.cert == "") != (o.key == ""):
		return o, errors.New("--cert and --key must be used together")
	case node.Database != "" && node.Database != "0":
		return o, fmt.Errorf("the check is not limited to one database: remove /%s from the URL", node.Database)
	}
	return o, nil
}

// runHealth is the subcommand health, which an image without a shell needs; it returns the exit status.
func runHealth(args []string, stderr io.Writer) int {
	o, err := parseHealth(args)
	if err != nil {
		fmt.Fprintf(stderr, "clusternode health: %s\n%s\n", safetext.Line(safetext.HideCredentials(err.Error())), cmdhelp.Usage(healthCommand()))
		return 2
	}
	if o.tls {
		err = o.pingTLS()
	} else if err = ping(o.addr, nil); closedByPeer(err) {
		if tlsErr := o.pingTLS(); tlsErr == nil {
			err = nil
		} else {
			err = fmt.Errorf("%w; with TLS: %w", err, tlsErr)
		}
	}
	if err == nil {
		return 0
	}
	_, port, _ := net.SplitHostPort(o.addr)
	fmt.Fprintf(stderr, "clusternode health: port %s: %s\n", port, safetext.Line(err.Error()))
	return 1
}

// ping returns nil if the node is healthy, which includes refusing this client or waiting for its primary.
func ping(addr string, secure *tls.Config) error {
	c, err := client.Dial(context.Background(), addr, client.Credentials{TLS: secure})
	if err != nil {
		return err
	}
	defer c.Close()
	reply, err := c.Do("PING")
	if client.IsFull(err) { // A restart would disconnect the clients that it serves.
		return nil
	}
	if !reply.IsError() {
		return err
	}
	switch code, _, _ := strings.Cut(reply.Str, " "); code {
	case "NOAUTH", "NOPERM", "MASTERDOWN":
		return nil
	}
	return errors.New(reply.Str)
}

func (o *healthOptions) pingTLS() error {
	var pair tls.Certificate
	if o.cert != "" {
		var err error
		if pair, err = netx.ReadKeyPair(o.cert, o.key); err != nil {
			return fmt.Errorf("--cert and --key: %w", err)
		}
	}
	asked := false
	err := ping(o.addr, &tls.Config{
		InsecureSkipVerify: true, // The peer receives no secret.
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			asked = true
			return &pair, nil
		},
	})
	if asked && o.cert == "" && closedByPeer(err) {
		return nil
	}
	return err
}

// closedByPeer reports whether the node ended an established connection, with or without a TLS alert.
func closedByPeer(err error) bool {
	op, ok := errors.AsType[*net.OpError](err)
	return ok && op.Op == "remote error" || client.IsLost(err) ||
		errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE)
}
