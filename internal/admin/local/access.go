package local

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"sync"

	"clusternode/config"
	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/netx/certgen"
)

// deriveCredentials chooses the user that creates the cluster. It is the one that the replicas use.
func (o *localOptions) deriveCredentials(cfg *config.Config) error {
	required, auth, user := cfg.String("requirepass"), cfg.String("masterauth"), cfg.String("masteruser")
	if user == "default" {
		user = ""
	}
	switch {
	case user != "" && auth == "":
		return errors.New("masteruser needs masterauth, or the replicas cannot authenticate")
	case user == "" && auth != "" && required != "" && auth != required:
		return errors.New("masterauth must equal requirepass, or the replicas cannot authenticate")
	}
	o.user, o.password = user, cmp.Or(auth, required)
	return nil
}

// writeCertificates creates a new authority and one certificate for all nodes and clients.
func (c *localCluster) writeCertificates() error {
	dir, err := filepath.Abs(filepath.Join(c.dir, "tls"))
	if err == nil {
		err = os.MkdirAll(dir, 0o700)
	}
	if err != nil {
		return err
	}
	hosts := []string{c.o.host}
	if c.o.dashboardHost != "" && c.o.dashboardHost != c.o.host {
		hosts = append(hosts, c.o.dashboardHost)
	}
	files, err := certgen.WriteFiles(dir, hosts...)
	c.o.certs = &files
	return err
}

// tlsDirectives make a node use TLS for clients, replication and the cluster bus.
func (o *localOptions) tlsDirectives(port int) []string {
	if o.certs == nil {
		return nil
	}
	args := append(o.certs.Args(), "--port", "0", "--tls-port", strconv.Itoa(port), "--tls-replication", "yes")
	if !o.sentinel {
		args = append(args, "--tls-cluster", "yes")
	}
	return args
}

// refuseOwnCertificates rejects the directives that would replace the certificates of --tls.
func (o *localOptions) refuseOwnCertificates(cfg *config.Config) error {
	for _, name := range []string{"tls-cert-file", "tls-key-file", "tls-client-cert-file", "tls-client-key-file", "tls-ca-cert-file"} {
		if o.tls && cfg.String(name) != "" {
			return fmt.Errorf("cannot set %s: --tls creates its own certificates", name)
		}
	}
	return nil
}

func (o *localOptions) access() client.Credentials {
	access := client.Credentials{User: o.user, Password: o.password}
	if o.certs != nil {
		access.TLS = o.certs.ClientConfig()
	}
	return access
}

// dial connects to a node and checks that the user may replicate. Otherwise the replicas would retry until formTimeout.
func (o *localOptions) dial(node int) (*client.Conn, error) {
	cl, err := client.Dial(context.Background(), net.JoinHostPort(o.host, strconv.Itoa(o.port+node)), o.access())
	if err != nil || o.replicas == 0 || node > 0 {
		return cl, err
	}
	// The arguments are invalid, so the commands have no effect if they are permitted.
	// FAILOVER makes the node reject the replication ID before it logs a warning about the offset.
	for _, probe := range [][]string{{"REPLCONF", "x"}, {"PSYNC", "?", "x", "FAILOVER"}} {
		if _, err := cl.Do(probe...); deniesAccess(err) {
			cl.Close()
			return nil, err
		}
	}
	return cl, nil
}

var accessErrors = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`\b(NOAUTH|WRONGPASS|NOPERM) |without any password configured`)
})

func deniesAccess(err error) bool { return err != nil && accessErrors().MatchString(err.Error()) }

// sentinelUserRules are the ACL rules of a user that replicates and that the sentinels use.
const sentinelUserRules = "+psync +replconf +ping +info +role +multi +exec +slaveof +failover +config|rewrite +client|setname +client|kill +script|kill " +
	"+publish +subscribe &__sentinel__:hello"

// explainAccess adds advice to an authentication or permission error.
func (o *localOptions) explainAccess(err error) error {
	if !deniesAccess(err) {
		return err
	}
	if reply := client.ErrorReply(err); reply != "" && !o.sentinel { // every node would say the same
		err = errors.New(reply)
	}
	if o.sentinel {
		return fmt.Errorf("cannot replicate and monitor as user %q: %w\n"+
			"Set --masteruser and --masterauth to an enabled user with %s", cmp.Or(o.user, "default"), err, sentinelUserRules)
	}
	return fmt.Errorf("cannot create the cluster as user %q: %w\n"+
		"Set --masteruser and --masterauth to an enabled user with +cluster +info +psync +replconf +ping", cmp.Or(o.user, "default"), err)
}

// clientCommand returns a redis-cli command line that connects to a port. The user is empty for the default user.
func (o *localOptions) clientCommand(port int, user string) string {
	words := []string{"redis-cli"}
	if !o.sentinel {
		words = append(words, "-c")
	}
	if o.host != localAddress {
		words = append(words, "-h", o.host)
	}
	words = append(words, "-p", strconv.Itoa(port))
	if o.certs != nil {
		words = append(words, "--tls", "--cacert", o.certs.CAFile, "--cert", o.certs.CertFile, "--key", o.certs.KeyFile)
	}
	if user != "" {
		words = append(words, "--user", user)
	}
	if o.password != "" {
		words = append(words, "--askpass") // This output may end up in a log.
	}
	return topology.ShellCommand(words)
}
