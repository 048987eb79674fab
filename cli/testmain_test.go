package cli

import (
	"crypto/x509"
	"net"
	"os"
	"testing"

	"clusternode/internal/netx/certgen"
	"clusternode/internal/testing/managed"
	"clusternode/internal/testing/testrun"
)

// The tests of this process have their own DNS, and their own CA in place of the system's.
var (
	testDNS  managed.DNS
	publicCA *certgen.CA
)

func TestMain(m *testing.M) {
	net.DefaultResolver = testDNS.Resolver()
	if err := trustPublicCA(); err != nil {
		panic(err)
	}
	testrun.Main(m, 4)
}

func trustPublicCA() (err error) {
	if publicCA, err = certgen.NewCA("public"); err != nil {
		return err
	}
	file, err := os.CreateTemp("", "roots")
	if err != nil {
		return err
	}
	defer os.Remove(file.Name())
	defer file.Close()
	if _, err := file.Write(publicCA.PEM); err != nil {
		return err
	}
	os.Setenv("SSL_CERT_FILE", file.Name())
	defer os.Unsetenv("SSL_CERT_FILE")
	_, err = x509.SystemCertPool() // It reads the roots once.
	return err
}
