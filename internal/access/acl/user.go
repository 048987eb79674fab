package acl

import (
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"slices"
	"strings"
)

// Options are what the meaning of rules depends on.
type Options struct {
	Catalog *Catalog
	// AllChannels is acl-pubsub-default allchannels: new selectors start with &*.
	AllChannels bool
}

type passwordHash [sha256.Size]byte

// User is an immutable set of credentials and permissions.
type User struct {
	name                          string
	enabled, noPass, skipSanitize bool
	deleted                       bool
	passwords                     []passwordHash
	selectors                     []*Selector // the root selector is first
}

// NewUser returns a user that is off and may do nothing.
func NewUser(o Options, name string) (*User, error) {
	if hasSpace(name) {
		return nil, errBadName
	}
	return &User{name: name, selectors: []*Selector{newSelector(o)}}, nil
}

// With returns a copy of the user with the rules applied in order. A selector may be
// spread over several words.
func (u *User) With(o Options, words ...string) (*User, error) {
	rules, err := joinSelectors(words)
	if err != nil {
		return nil, err
	}
	c := *u
	c.passwords, c.selectors = slices.Clone(u.passwords), slices.Clone(u.selectors)
	c.selectors[0] = u.selectors[0].clone()
	for _, rule := range rules {
		if problem := c.apply(o, rule); problem != "" {
			return nil, &RuleError{rule, problem}
		}
	}
	return &c, nil
}

// joinSelectors makes one rule of the words from "(" to ")".
func joinSelectors(words []string) (rules []string, err error) {
	for i := 0; i < len(words); i++ {
		first := i
		if strings.HasPrefix(words[i], "(") {
			for !strings.HasSuffix(words[i], ")") {
				if i++; i == len(words) {
					return nil, unmatchedError(words[first])
				}
			}
		}
		rules = append(rules, strings.Join(words[first:i+1], " "))
	}
	return rules, nil
}

// apply changes a user that is not published yet. It returns "" on success.
func (u *User) apply(o Options, rule string) Error {
	switch lower(rule) {
	case "":
	case "on":
		u.enabled = true
	case "off":
		u.enabled = false
	case "skip-sanitize-payload":
		u.skipSanitize = true
	case "sanitize-payload":
		u.skipSanitize = false
	case "nopass":
		u.noPass, u.passwords = true, nil
	case "resetpass":
		u.noPass, u.passwords = false, nil
	case "clearselectors":
		u.selectors = u.selectors[:1]
	case "reset":
		*u = User{name: u.name, selectors: []*Selector{newSelector(o)}}
	default:
		switch rule[0] {
		case '>', '<', '#', '!':
			return u.applyPassword(rule[0], rule[1:])
		case '(':
			return u.addSelector(o, rule[1:len(rule)-1])
		}
		return u.selectors[0].apply(o.Catalog, rule)
	}
	return ""
}

func (u *User) applyPassword(op byte, text string) Error {
	var hash passwordHash
	if op == '>' || op == '<' {
		hash = sha256.Sum256([]byte(text))
	} else if b, err := hex.DecodeString(text); err == nil && len(b) == len(hash) && text == lower(text) {
		hash = passwordHash(b)
	} else {
		return errBadHash
	}
	switch i := slices.Index(u.passwords, hash); {
	case op == '>' || op == '#':
		if u.noPass = false; i < 0 {
			u.passwords = append(u.passwords, hash)
		}
	case i < 0:
		return errNoSuchPassword
	default:
		u.passwords = slices.Delete(u.passwords, i, i+1)
	}
	return ""
}

func (u *User) addSelector(o Options, rules string) Error {
	s := newSelector(o)
	for rule := range strings.SplitSeq(rules, " ") {
		if rule == "" {
			continue
		}
		if problem := s.apply(o.Catalog, rule); problem != "" {
			return problem
		}
		if strings.HasSuffix(rule, ")") { // it would end the selector when a saved file is read
			return errSyntax
		}
	}
	u.selectors = append(u.selectors, s)
	return ""
}

// Name returns the user's name.
func (u *User) Name() string { return u.name }

// Enabled reports whether new connections may authenticate as the user.
func (u *User) Enabled() bool { return u.enabled }

// NoPass reports whether any password is accepted.
func (u *User) NoPass() bool { return u.noPass }

// Deleted reports whether this is what remains of a deleted user. It may begin no command.
func (u *User) Deleted() bool { return u.deleted }

// Accepts reports whether the user is enabled and has this password.
func (u *User) Accepts(password []byte) bool {
	hash, same := sha256.Sum256(password), 0
	for i := range u.passwords {
		same |= subtle.ConstantTimeCompare(hash[:], u.passwords[i][:])
	}
	return u.enabled && (u.noPass || same == 1)
}

// Flags returns the flags, as ACL GETUSER shows them.
func (u *User) Flags() []string {
	flags := []string{"off"}
	if u.enabled {
		flags[0] = "on"
	}
	if u.noPass {
		flags = append(flags, "nopass")
	}
	if u.skipSanitize {
		return append(flags, "skip-sanitize-payload")
	}
	return append(flags, "sanitize-payload")
}

// PasswordHashes returns the SHA-256 hashes of the passwords in hexadecimal.
func (u *User) PasswordHashes() []string {
	hashes := make([]string, len(u.passwords))
	for i := range u.passwords {
		hashes[i] = hex.EncodeToString(u.passwords[i][:])
	}
	return hashes
}

// Selectors returns the root selector and then the others. The slice must not be changed.
func (u *User) Selectors() []*Selector { return u.selectors }

// String returns the user's line of ACL LIST and of the ACL file.
func (u *User) String() string {
	words := append([]string{"user", u.name}, u.Flags()...)
	for _, hash := range u.PasswordHashes() {
		words = append(words, "#"+hash)
	}
	words = append(words, u.selectors[0].String())
	for _, s := range u.selectors[1:] {
		words = append(words, "("+s.String()+")")
	}
	return strings.Join(words, " ")
}
