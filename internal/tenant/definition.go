package tenant

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"sync"

	"clusternode/slots"
)

// Definition describes a tenant. Its JSON form is stored in the shared state and in backups.
type Definition struct {
	Name string `json:"name"`
	// ID is random. It tells the tenant from others that had its name or number, also in other clusters.
	ID     string       `json:"id"`
	Number slots.Tenant `json:"number"`
	// Passwords are the results of HashPassword, the oldest first. A tenant without one is locked.
	Passwords []string `json:"passwords,omitempty"`
	Settings
}

// New returns a definition with a new ID, the default settings and no password.
func New(name string, number slots.Tenant) Definition {
	return Definition{Name: name, ID: rand.Text(), Number: number, Settings: DefaultSettings()}
}

// Such a name needs no quoting in a URL, in INFO or in a label.
var validName = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[a-z0-9]([a-z0-9_-]{0,61}[a-z0-9])?$`) })

// CheckName returns the reason why a tenant cannot have a name.
func CheckName(name string) error {
	switch {
	case !validName().MatchString(name):
		return fmt.Errorf("invalid tenant name %.80q: use 1 to 63 lower-case letters, digits, '-' and '_', and begin and end with a letter or digit", name)
	case name == "default":
		return errors.New(`invalid tenant name "default": it is the name of the default user`)
	}
	return nil
}

// GeneratePassword returns a password with 130 random bits that needs no quoting in a URL.
func GeneratePassword(name string) string { return name + "." + rand.Text() }

// HashPassword returns the SHA-256 hash of a password in hexadecimal, as in ACL rules.
func HashPassword(password string) string {
	sum := sha256.Sum256([]byte(password))
	return hex.EncodeToString(sum[:])
}

// Encode returns the stored form.
func (d Definition) Encode() string {
	b, _ := json.Marshal(d) // it has only strings and integers
	return string(b)
}

// Decode reads and validates the stored form.
func Decode(text string) (Definition, error) {
	d := Definition{Settings: DefaultSettings()}
	if err := json.Unmarshal([]byte(text), &d); err != nil {
		return Definition{}, fmt.Errorf("invalid definition of a tenant: %w", err)
	}
	if err := CheckName(d.Name); err != nil {
		return Definition{}, err
	}
	if d.ID == "" || d.Number == 0 || slots.TenantOf(int(d.Number)) != d.Number {
		return Definition{}, fmt.Errorf("tenant %s has an invalid ID or number", d.Name)
	}
	limitSet := d.ScriptTimeLimitSet // Get does not show it.
	for _, name := range SettingNames {
		if err := d.Set(name, d.Get(name)); err != nil {
			return Definition{}, fmt.Errorf("tenant %s: %w", d.Name, err)
		}
	}
	d.ScriptTimeLimitSet = d.ScriptTimeLimitSet && limitSet
	return d, nil
}
