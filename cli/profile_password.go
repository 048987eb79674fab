package cli

import (
	"fmt"
	"slices"

	"clusternode/internal/admin/topology"
)

// vouchesFor reports whether the TLS handshake alone shows that a node belongs to the profile. The system's authorities
// sign for everybody, so they do that only for a name that the profile gives.
func (p *loadedProfile) vouchesFor(t tlsOptions) bool {
	verifies := t.on && !t.insecure && t.cacert == p.CACert
	return verifies && (p.CACert != "" || p.SNI != "" && t.sni == p.SNI)
}

// restrictPassword keeps the profile's password from a mistyped address, and from another cluster. It checks the
// addresses that the subcommand is certain to dial. p may be nil.
func (p *loadedProfile) restrictPassword(a *topology.Access, t tlsOptions, v *subcommand, given arguments) error {
	if p == nil || !p.gavePassword || p.vouchesFor(t) {
		return nil
	}
	asksNodes := len(p.nodes) > 0 && t.on == p.TLS // Otherwise the question would send the password unencrypted.
	a.Who.Restrict = func(addr string) error {
		if a.Lists(p.addrs(), addr) {
			return nil
		}
		why := ""
		if asksNodes {
			members, err := a.MemberAddresses(p.addrs())
			if a.Lists(members, addr) {
				return nil
			}
			why = ", and its cluster has no such member"
			if err != nil {
				why = fmt.Sprintf(", and its nodes cannot confirm that it is a member: %v", err)
			}
		}
		return topology.Usagef("the password of the profile %s is not sent to %s, because the profile does not list "+
			"that address%s\nIf the address is right, add the line \"nodes %[2]s\" to the profile, or use --askpass. "+
			"For another cluster, use --profile ''", p.path, addr, why)
	}
	typed := given.address
	if v.name == "create" || v.name == "add-node" {
		typed = slices.Concat(typed, given.rest)
	}
	for _, addr := range typed {
		if err := a.Who.CheckTyped(addr); err != nil {
			return err
		}
	}
	return nil
}
