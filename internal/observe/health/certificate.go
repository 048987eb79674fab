package health

import "time"

// Certificate describes the node's TLS certificate. The zero value stands for a node without one.
type Certificate struct {
	Expires  time.Time
	Left     time.Duration // until then; negative once it has expired
	Lifetime time.Duration
}

// renewalTime is how long before the expiration an operator is warned.
const renewalTime = 30 * 24 * time.Hour

func (c Certificate) judge(l *findings) {
	// Tools renew short-lived certificates after about two thirds of their lifetime. That must not cause a warning.
	if c.Expires.IsZero() || c.Left > min(renewalTime, c.Lifetime/6) {
		return
	}
	l.add(CertificateExpiring, "", "has a TLS certificate that is valid only until %s. Clients and nodes refuse new connections after that. "+
		"Replace the certificate file, which needs no restart. For a cluster from clusternode init, run it with --renew.", c.Expires.UTC().Format(time.RFC3339))
}
