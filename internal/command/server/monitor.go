package server

import (
	"strings"

	"clusternode/config"
	"clusternode/internal/command/core"
	"clusternode/internal/encoding/safetext"
	"clusternode/internal/trait"
)

// monitorSpec is MONITOR; the list of monitors is the server's.
var monitorSpec = &core.Spec{Name: "monitor", Arity: 1, Flags: core.Admin | core.NoScript | core.Loading | core.Stale,
	Traits: trait.Scoped}

// ObserveSpecs are the commands that look at what the others do, and LOLWUT.
var ObserveSpecs = []*core.Spec{slowlogSpec, commandlogSpec, hotkeysSpec, latencySpec, monitorSpec, lolwutSpec}

// redacted stands for an argument that nobody may see.
var redacted = []byte(safetext.Redacted)

// Redact returns the arguments as MONITOR and SLOWLOG may show them: passwords
// are replaced, in a copy. The arguments need not be well-formed.
func Redact(s *core.Spec, args [][]byte) [][]byte {
	var secret []int
	switch s.FullName() {
	case "auth":
		for i := 1; i < len(args); i++ {
			secret = append(secret, i)
		}
	case "acl|setuser", "acl|getuser", "acl|deluser":
		for i := 2; i < len(args); i++ {
			secret = append(secret, i)
		}
	case "acl|dryrun": // the command may be one with a password
		for i := 4; i < len(args); i++ {
			secret = append(secret, i)
		}
	case "hello":
		for i := 1; i < len(args); i++ {
			switch {
			case core.EqualFold(args[i], "auth"):
				secret = append(secret, i+1, i+2)
				i += 2
			case core.EqualFold(args[i], "setname") && isHelloOption(args[min(i+2, len(args)):]):
				i++ // The name may be "auth".
			}
		}
	case "migrate":
		secret = migrateSecrets(args)
	case "cluster|shared": // the payload has password hashes
		for i := 3; i < len(args); i++ {
			secret = append(secret, i)
		}
	case "cluster|tenant": // in a malformed call, a password may be anywhere after the name
		for i := 3; i < len(args); i++ {
			if i > 3 || core.EqualFold(args[2], "password") {
				secret = append(secret, i)
			}
		}
	case "cluster|config":
		// SET may be missing too, so whatever follows the name of a secret is hidden.
		for i := 2; i+1 < len(args); i++ {
			if namesSecret(args[i], true) || misplacedSecret(args[i], args[i+1]) {
				secret = append(secret, i+1)
			}
		}
	case "config|set":
		// If a value is missing, a name may be at any position.
		step := 2 - len(args)%2
		for i := 2; i+1 < len(args); i += step {
			if namesSecret(args[i], i%2 == 0) || misplacedSecret(args[i], args[i+1]) {
				secret = append(secret, i+1)
			}
		}
	}
	if len(secret) == 0 {
		return args
	}
	shown := append([][]byte(nil), args...)
	for _, i := range secret {
		if i < len(shown) {
			shown[i] = redacted
		}
	}
	return shown
}

// namesSecret reports whether an argument is a sensitive directive or, with guess, an unknown one that sounds like it.
func namesSecret(arg []byte, guess bool) bool {
	name := strings.ToLower(string(arg))
	d := config.Lookup(name)
	return d != nil && d.Sensitive() || d == nil && guess && safetext.SuggestsSecret(name)
}

// misplacedSecret reports whether a value is an age private key, or is invalid for a directive of the archive, which may
// be because it contains credentials.
func misplacedSecret(name, value []byte) bool {
	p := config.Pair{Name: strings.ToLower(string(name)), Value: string(value)}
	if !strings.HasPrefix(p.Name, "archive") {
		return strings.Contains(p.Value, "AGE-SECRET-KEY-")
	}
	_, err := config.Canonical([]config.Pair{p}, func(string) string { return "" })
	return err != nil
}

// isHelloOption reports whether args start with an option of HELLO.
func isHelloOption(args [][]byte) bool {
	return len(args) > 0 && (core.EqualFold(args[0], "auth") || core.EqualFold(args[0], "setname"))
}

// migrateSecrets returns the positions of the credentials in a MIGRATE call.
func migrateSecrets(args [][]byte) (secret []int) {
	const firstOption = 6
	valid := len(args) >= firstOption
	if valid {
		_, problem := core.ParseMigrate(args)
		valid = problem == ""
	}
	if !valid { // Anything after AUTH or AUTH2 may be the password.
		for i := 2; i < len(args); i++ {
			if len(secret) > 0 || core.EqualFold(args[i-1], "auth") || core.EqualFold(args[i-1], "auth2") {
				secret = append(secret, i)
			}
		}
		return secret
	}
	for i := firstOption; i < len(args) && !core.EqualFold(args[i], "keys"); i++ {
		switch {
		case core.EqualFold(args[i], "auth"):
			secret = append(secret, i+1)
			i++
		case core.EqualFold(args[i], "auth2"):
			secret = append(secret, i+1, i+2)
			i += 2
		}
	}
	return secret
}
