package tenant

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"

	"clusternode/config"
)

// Settings are a tenant's limits and options. A limit of 0 means none.
type Settings struct {
	MaxMemory       int64              `json:"maxmemory"` // bytes, over all shards
	Policy          string             `json:"maxmemory_policy"`
	MaxClients      int64              `json:"maxclients"`
	RateLimit       int64              `json:"rate_limit"`        // commands per second
	ScriptTimeLimit int64              `json:"script_time_limit"` // milliseconds; never 0
	Notify          config.NotifyClass `json:"notify_keyspace_events"`
	// ScriptTimeLimitSet tells a limit that was set to the default's value from the default.
	ScriptTimeLimitSet bool `json:"script_time_limit_set,omitempty"`
	// ManagedBy names the tool that keeps the tenant in its list, such as the Helm chart. It is not one of SettingNames,
	// because 0.6.0 lacks it.
	ManagedBy string `json:"managed_by,omitempty"`
}

// The default limits of a script, in milliseconds. One that has written gets longer, because its writes would stay.
const (
	defaultScriptTime        = 5000
	defaultWritingScriptTime = 60_000
)

// HasScriptTimeLimit reports whether an operator has set script-time-limit.
func (s Settings) HasScriptTimeLimit() bool {
	return s.ScriptTimeLimit != defaultScriptTime || s.ScriptTimeLimitSet
}

// WritingScriptTimeLimit is ScriptTimeLimit for a script that has written.
func (s Settings) WritingScriptTimeLimit() int64 {
	if s.HasScriptTimeLimit() {
		return s.ScriptTimeLimit
	}
	return defaultWritingScriptTime
}

// SettingNames are the names of the settings in commands and options.
var SettingNames = []string{"maxmemory", "maxmemory-policy", "maxclients", "rate-limit", "script-time-limit", "notify-keyspace-events"}

// ManagedBy is the name of Settings.ManagedBy in commands and options.
const ManagedBy = "managed-by"

// minMemory catches a forgotten unit, with which a tenant could store nothing.
const minMemory = 1_000_000

// DefaultSettings returns the settings of a new tenant.
func DefaultSettings() Settings {
	return Settings{Policy: "noeviction", ScriptTimeLimit: defaultScriptTime}
}

// Get returns the value of one of SettingNames, as CONFIG GET shows it.
func (s Settings) Get(name string) string {
	switch name {
	case "maxmemory":
		return strconv.FormatInt(s.MaxMemory, 10)
	case "maxmemory-policy":
		return s.Policy
	case "maxclients":
		return strconv.FormatInt(s.MaxClients, 10)
	case "rate-limit":
		return strconv.FormatInt(s.RateLimit, 10)
	case "script-time-limit":
		return strconv.FormatInt(s.ScriptTimeLimit, 10)
	case "notify-keyspace-events":
		return config.FormatNotify(s.Notify)
	}
	return ""
}

// Set changes a setting, or returns the reason why it cannot.
func (s *Settings) Set(name, value string) (err error) {
	next := *s
	switch name = strings.ToLower(name); name {
	case "maxmemory":
		next.MaxMemory, err = parseMemory(value)
	case "maxmemory-policy":
		next.Policy, err = parsePolicy(value)
	case "maxclients":
		next.MaxClients, err = parseBetween(value, 0, math.MaxInt32)
	case "rate-limit":
		next.RateLimit, err = parseBetween(value, 0, 1_000_000_000)
	case "script-time-limit":
		next.ScriptTimeLimit, next.ScriptTimeLimitSet = defaultScriptTime, false
		if !strings.EqualFold(value, "default") {
			next.ScriptTimeLimit, err = parseBetween(value, 1, 3_600_000)
			next.ScriptTimeLimitSet = next.ScriptTimeLimit == defaultScriptTime
		}
	case "notify-keyspace-events":
		next.Notify, err = config.ParseNotify(value)
	case ManagedBy:
		next.ManagedBy = value
		if value != "" && !validName().MatchString(value) {
			err = errors.New("use up to 63 lower-case letters, digits, '-' and '_'")
		}
	default:
		return fmt.Errorf("a tenant has no setting %.80q: use %s", name, strings.Join(SettingNames, ", "))
	}
	if err != nil {
		return fmt.Errorf("invalid %s %.80q: %w", name, value, err)
	}
	*s = next
	return nil
}

func parseMemory(value string) (int64, error) {
	n, ok := config.ParseMemory(value)
	if !ok || !strings.ContainsAny(value, "0123456789") || n > 1<<60 || n > 0 && n < minMemory {
		return 0, errors.New("use a size of at least 1mb, such as 512mb or 2gb, or 0 for no limit")
	}
	return int64(n), nil
}

func parsePolicy(value string) (string, error) {
	pairs, err := config.Canonical([]config.Pair{{Name: "maxmemory-policy", Value: value}}, func(string) string { return "" })
	if refusal, ok := errors.AsType[*config.SetError](err); ok {
		return "", errors.New(refusal.Reason)
	}
	return pairs[0].Value, nil
}

func parseBetween(value string, least, most int64) (int64, error) {
	n, err := strconv.ParseInt(value, 10, 64)
	if err != nil || n < least || n > most {
		return 0, fmt.Errorf("use an integer from %d to %d", least, most)
	}
	return n, nil
}

// Version is the version of Redis that a tenant sees.
const Version = "8.8.0"
