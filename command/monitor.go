package command

import (
	"strings"

	"clusternode/config"
	"clusternode/internal/encoding/safetext"
)

// monitorSpec is MONITOR; the list of monitors is the server's.
var monitorSpec = &Spec{Name: "monitor", Arity: 1, Flags: Admin | NoScript | Loading | Stale}

// ObserveSpecs are the commands that look at what the others do, and LOLWUT.
var ObserveSpecs = []*Spec{slowlogSpec, commandlogSpec, hotkeysSpec, latencySpec, monitorSpec, lolwutSpec}

// redacted stands for an argument that nobody may see.
var redacted = []byte(safetext.Redacted)

// Redact returns the arguments as MONITOR and SLOWLOG may show them: passwords
// are replaced, in a copy. The arguments need not be well-formed.
func Redact(s *Spec, args [][]byte) [][]byte {
	var secret []int
	switch s.full {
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
			case equalFold(args[i], "auth"):
				secret = append(secret, i+1, i+2)
				i += 2
			case equalFold(args[i], "setname") && isHelloOption(args[min(i+2, len(args)):]):
				i++ // The name may be "auth".
			}
		}
	case "migrate":
		secret = migrateSecrets(args)
	case "config|set":
		// If a value is missing, a name may be at any position.
		step := 2 - len(args)%2
		for i := 2; i+1 < len(args); i += step {
			name := strings.ToLower(string(args[i]))
			if d := config.Lookup(name); d != nil && d.Sensitive() || d == nil && i%2 == 0 && safetext.SuggestsSecret(name) {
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

// isHelloOption reports whether args start with an option of HELLO.
func isHelloOption(args [][]byte) bool {
	return len(args) > 0 && (equalFold(args[0], "auth") || equalFold(args[0], "setname"))
}

// migrateSecrets returns the positions of the credentials in a MIGRATE call.
func migrateSecrets(args [][]byte) (secret []int) {
	const firstOption = 6
	valid := len(args) >= firstOption
	if valid {
		_, problem := ParseMigrate(args)
		valid = problem == ""
	}
	if !valid { // Anything after AUTH or AUTH2 may be the password.
		for i := 2; i < len(args); i++ {
			if len(secret) > 0 || equalFold(args[i-1], "auth") || equalFold(args[i-1], "auth2") {
				secret = append(secret, i)
			}
		}
		return secret
	}
	for i := firstOption; i < len(args) && !equalFold(args[i], "keys"); i++ {
		switch {
		case equalFold(args[i], "auth"):
			secret = append(secret, i+1)
			i++
		case equalFold(args[i], "auth2"):
			secret = append(secret, i+1, i+2)
			i += 2
		}
	}
	return secret
}
