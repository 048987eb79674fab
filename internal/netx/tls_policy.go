package netx

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// policy is what tls-protocols, tls-ciphers and tls-ciphersuites allow. It never allows
// more than OpenSSL would.
type policy struct {
	minVersion, maxVersion uint16
	ciphers                []uint16 // for TLS 1.2 and older
	minRSABits             int
	notes                  []string
}

func parsePolicy(s TLSSettings) (p policy, err error) {
	if err = p.parseProtocols(cmp.Or(strings.TrimSpace(s.Protocols), "TLSv1.2 TLSv1.3")); err != nil {
		return p, fmt.Errorf("tls-protocols: %w", err)
	}
	if err = p.parseCiphers(cmp.Or(s.Ciphers, "DEFAULT")); err != nil {
		return p, fmt.Errorf("tls-ciphers: %w", err)
	}
	if s.Ciphersuites != "" && p.maxVersion == tls.VersionTLS13 {
		if err = p.checkCiphersuites(s.Ciphersuites); err != nil {
			return p, fmt.Errorf("tls-ciphersuites: %w", err)
		}
	}
	return p, nil
}

var protocolVersions = map[string]uint16{
	"tlsv1": tls.VersionTLS10, "tlsv1.1": tls.VersionTLS11, "tlsv1.2": tls.VersionTLS12, "tlsv1.3": tls.VersionTLS13,
}

func (p *policy) parseProtocols(list string) error {
	var versions []uint16
	for name := range strings.FieldsSeq(list) {
		v, ok := protocolVersions[strings.ToLower(name)]
		if !ok {
			return fmt.Errorf("unknown protocol %q; use TLSv1, TLSv1.1, TLSv1.2 or TLSv1.3", name)
		}
		versions = append(versions, v)
	}
	p.maxVersion = slices.Max(versions)
	for p.minVersion = p.maxVersion; slices.Contains(versions, p.minVersion-1); {
		p.minVersion--
	}
	if slices.Min(versions) < p.minVersion {
		p.notes = append(p.notes, fmt.Sprintf("tls-protocols: the versions must be consecutive, so those before %s are disabled", tls.VersionName(p.minVersion)))
	}
	return nil
}

// cipherSuite is a suite for TLS 1.2 and older, with every OpenSSL name and alias that selects it.
type cipherSuite struct {
	id    uint16
	names []string
}

func (s cipherSuite) has(name string) bool {
	return slices.ContainsFunc(s.names, func(own string) bool { return strings.EqualFold(own, name) })
}

// cipherSuites are those that crypto/tls considers secure.
var cipherSuites = func() (all []cipherSuite) {
	const (
		common = "ALL DEFAULT HIGH ECDHE EECDH ECDH kECDHE kEECDH "
		ecdsa  = "ECDSA aECDSA "
		rsa    = "aRSA " // the alias RSA means RSA key exchange
		gcm    = "AES AESGCM TLSv1.2 FIPS "
		cbc    = "AES CBC SHA SHA1 TLSv1 TLSv1.0 FIPS "
		chacha = "CHACHA20 TLSv1.2 "
	)
	add := func(id uint16, names string) {
		all = append(all, cipherSuite{id, strings.Fields(common + names + " " + tls.CipherSuiteName(id))})
	}
	add(tls.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256, ecdsa+gcm+"AES128 ECDHE-ECDSA-AES128-GCM-SHA256")
	add(tls.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384, ecdsa+gcm+"AES256 ECDHE-ECDSA-AES256-GCM-SHA384")
	add(tls.TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256, ecdsa+chacha+"ECDHE-ECDSA-CHACHA20-POLY1305")
	add(tls.TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA, ecdsa+cbc+"AES128 ECDHE-ECDSA-AES128-SHA")
	add(tls.TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA, ecdsa+cbc+"AES256 ECDHE-ECDSA-AES256-SHA")
	add(tls.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256, rsa+gcm+"AES128 ECDHE-RSA-AES128-GCM-SHA256")
	add(tls.TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384, rsa+gcm+"AES256 ECDHE-RSA-AES256-GCM-SHA384")
	add(tls.TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256, rsa+chacha+"ECDHE-RSA-CHACHA20-POLY1305")
	add(tls.TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA, rsa+cbc+"AES128 ECDHE-RSA-AES128-SHA")
	add(tls.TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA, rsa+cbc+"AES256 ECDHE-RSA-AES256-SHA")
	return all
}()

// matching returns the suites that have all the names in a rule such as ECDHE+AESGCM.
func matching(rule string) (ids []uint16) {
	names := strings.Split(rule, "+")
	for _, s := range cipherSuites {
		if !slices.ContainsFunc(names, func(name string) bool { return !s.has(name) }) {
			ids = append(ids, s.id)
		}
	}
	return ids
}

// parseCiphers evaluates an OpenSSL cipher list. Its order has no effect in crypto/tls.
func (p *policy) parseCiphers(list string) error {
	enabled, banned := map[uint16]bool{}, map[uint16]bool{}
	var unavailable []string
	rules := strings.NewReplacer("@", ":@", "!", ":!").Replace(list) // these need no separator
	for _, rule := range strings.FieldsFunc(rules, func(r rune) bool { return strings.ContainsRune(":,; ", r) }) {
		switch rule[0] {
		case '+': // only reorders
		case '@':
			if err := p.applyCipherCommand(rule); err != nil {
				return err
			}
		case '!', '-':
			for _, id := range matching(rule[1:]) {
				enabled[id], banned[id] = false, banned[id] || rule[0] == '!'
			}
		default:
			ids := matching(rule)
			if len(ids) == 0 {
				unavailable = append(unavailable, rule)
			}
			for _, id := range ids {
				enabled[id] = !banned[id]
			}
		}
	}
	p.ciphers = []uint16{} // nil would mean the defaults
	for _, s := range cipherSuites {
		if enabled[s.id] {
			p.ciphers = append(p.ciphers, s.id)
		}
	}
	if len(p.ciphers) == 0 && p.minVersion < tls.VersionTLS13 {
		return fmt.Errorf("%q selects no supported cipher; only ECDHE with AES-GCM, CHACHA20 or AES-CBC-SHA is supported", list)
	}
	if len(unavailable) > 0 {
		p.notes = append(p.notes, "tls-ciphers: not supported and left out: "+strings.Join(unavailable, ", "))
	}
	return nil
}

func (p *policy) applyCipherCommand(command string) error {
	switch command {
	case "@STRENGTH": // only reorders
	case "@SECLEVEL=0", "@SECLEVEL=1":
		p.minRSABits = 0 // crypto/tls requires 1024 bits in any case
	case "@SECLEVEL=2":
		p.minRSABits = 2048
	default:
		return fmt.Errorf("%s is not supported; the highest level is @SECLEVEL=2", command)
	}
	return nil
}

var tls13Suites = []string{"TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256"}

// checkCiphersuites refuses a list that excludes a TLS 1.3 suite, because crypto/tls cannot disable one.
func (p *policy) checkCiphersuites(list string) error {
	names := strings.FieldsFunc(list, func(r rune) bool { return r == ':' || r == ' ' })
	missing := slices.DeleteFunc(slices.Clone(tls13Suites), func(name string) bool { return slices.Contains(names, name) })
	if len(missing) > 0 {
		return errors.New(strings.Join(missing, " and ") + " cannot be disabled; allow all three TLS 1.3 suites, " +
			"or set tls-protocols to TLSv1.2 and choose with tls-ciphers")
	}
	if other := slices.DeleteFunc(names, func(name string) bool { return slices.Contains(tls13Suites, name) }); len(other) > 0 {
		p.notes = append(p.notes, "tls-ciphersuites: not supported and left out: "+strings.Join(other, ", "))
	}
	return nil
}
