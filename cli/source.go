package cli

import (
	"errors"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
)

// sourceOptions are the credentials and TLS options of the source, for subcommands that connect to two clusters.
var sourceOptions = []string{"from-user", "from-pass", "from-askpass", "from-tls", "from-cacert", "from-cert", "from-key", "from-sni", "from-insecure"}

// sourceSpelling turns the names of connection options in a message into those of the source.
var sourceSpelling = strings.NewReplacer("--tls", "--from-tls", "--cacert", "--from-cacert", "--cert", "--from-cert",
	"--key", "--from-key", "--sni", "--from-sni", "--insecure", "--from-insecure")

// sourceCredentials returns what sourceOptions specify. The target's options do not apply to the source.
func (o *options) sourceCredentials() (client.Credentials, error) {
	secure, err := o.fromTLS.config()
	if err != nil {
		return client.Credentials{}, topology.Usagef("%s", sourceSpelling.Replace(err.Error()))
	}
	return client.Credentials{
		User: o.fromWho.User, Password: o.fromWho.Password, TLS: secure, Names: new(client.Names), Advise: explain,
	}, nil
}

// explainSourceSide makes the advice in an error of the source name sourceOptions.
func explainSourceSide(err error) error {
	if err == nil || errors.As(err, new(*topology.UsageError)) || errors.As(err, new(*topology.ProxyPortError)) {
		return err
	}
	if client.IsLost(err) {
		return client.LostError{Cause: errors.New(sourceSpelling.Replace(err.Error()))}
	}
	if errors.As(err, new(*client.ReplyError)) {
		return explainSource(err)
	}
	return errors.New(sourceSpelling.Replace(err.Error()))
}

// describeTenant names a side, or its tenant if an option has chosen one.
func describeTenant(name, side string) string {
	if name == "" || name == topology.NoTenant {
		return side
	}
	return "tenant " + name + " of " + side
}
