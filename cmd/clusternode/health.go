package main

import (
	"context"
	"crypto/tls"
	"errors"
	"flag"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/cmdhelp"
	"clusternode/internal/encoding/safetext"
	"clusternode/internal/netx"
)

// defaultPort is where a node serves that is told nothing.
const defaultPort = 6379

func healthCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "health [PORT]",
		Short: "check that a node on this machine responds",
		Long: `Sends PING to 127.0.0.1:PORT (default 6379), for container health checks. A node
that requires a password or a client certificate, is at maxclients, or has lost
its primary, is healthy; a node that is loading its data or cannot execute
commands is not. For a sentinel, give its port, usually 26379.

If the node closes the connection, the check is repeated with TLS. The node may
log failed handshakes; --tls, with --cert and --key if it requires them, avoids
that. The node's certificate is not verified.

The exit status is 0 if the node is healthy, 1 if it is not, and 2 if the
command line is invalid.`,
		ValidArgsFunction: cobra.NoFileCompletions,
	}
	c.Flags().AddGoFlagSet(healthFlags(new(healthOptions)))
	return c
}

// healthOptions is the command line of health.
type healthOptions struct {
	port      int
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

// parseHealth accepts options before and after the port.
func parseHealth(args []string) (o healthOptions, ok bool) {
	f := healthFlags(&o)
	o.port = defaultPort
	err := f.Parse(args)
	if err == nil && f.NArg() > 0 {
		n, bad := strconv.ParseUint(f.Arg(0), 10, 16)
		o.port, err = int(n), errors.Join(bad, f.Parse(f.Args()[1:]))
	}
	o.tls = o.tls || o.cert != ""
	return o, err == nil && f.NArg() == 0 && o.port != 0 && (o.cert == "") == (o.key == "")
}

// runHealth is the subcommand health, which an image without a shell needs; it returns the exit status.
func runHealth(args []string, stderr io.Writer) int {
	o, ok := parseHealth(args)
	if !ok {
		fmt.Fprintln(stderr, cmdhelp.Usage(healthCommand()))
		return 2
	}
	var err error
	if o.tls {
		err = o.pingTLS()
	} else if err = ping(o.port, nil); closedByPeer(err) {
		if tlsErr := o.pingTLS(); tlsErr == nil {
			err = nil
		} else {
			err = fmt.Errorf("%w; with TLS: %w", err, tlsErr)
		}
	}
	if err == nil {
		return 0
	}
	fmt.Fprintf(stderr, "clusternode health: port %d: %s\n", o.port, safetext.Line(err.Error()))
	return 1
}

// ping returns nil if the node is healthy, which includes refusing this client or waiting for its primary.
func ping(port int, secure *tls.Config) error {
	c, err := client.Dial(context.Background(), net.JoinHostPort("127.0.0.1", strconv.Itoa(port)), client.Credentials{TLS: secure})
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
	err := ping(o.port, &tls.Config{
		InsecureSkipVerify: true, // The peer is on this machine and receives no secret.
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
