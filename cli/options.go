package cli

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/safetext"
)

// options are all that verbs take; each verb names those that it reads.
type options struct {
	who                    credentials
	tls                    tlsOptions
	askPass                bool
	quiet, json, yes, help bool

	replicas      int  // of each primary
	ifNeeded      bool // a cluster that is there already is fine
	strays        bool // look for keys that are not where their slot is
	onlyPrimaries bool
	onlyReplicas  bool
	asReplica     bool
	primary       string
	keyByKey      bool
	drain         bool

	force, takeover bool
	unreachableToo  bool // slots of primaries that do not answer may be given away

	from, to  string
	slots     int
	by        string   // what is shared out, see measures
	weights   []string // NODE=WEIGHT
	useEmpty  bool
	threshold float64 // percent
	dryRun    bool
	timeout   time.Duration // of each step of one MIGRATE
	pipeline  int           // keys in one MIGRATE
	replace   bool

	count int // refreshes; 0: until somebody interrupts

	copy        bool        // the source keeps its keys
	fromWho     credentials // of the server that import reads
	fromAskPass bool
}

func defaults(getenv func(string) string) options {
	return options{who: credentials{pass: getenv("REDISCLI_AUTH")}, timeout: time.Minute, pipeline: 100, threshold: 2, by: "slots"}
}

// option is one word of the command line. Every name is accepted with the prefix --cluster-, too, as redis-cli has it.
type option struct {
	names []string // ours first; a name of one letter has one dash
	arg   string   // what its argument is called, "" for a switch
	help  string
	set   func(o *options, value string) error
}

func flagTo(field func(o *options) *bool) func(*options, string) error {
	return func(o *options, _ string) error {
		*field(o) = true
		return nil
	}
}

func textTo(field func(o *options) *string) func(*options, string) error {
	return func(o *options, v string) error {
		*field(o) = v
		return nil
	}
}

// numberTo takes whole numbers from least on.
func numberTo(least int, field func(o *options) *int) func(*options, string) error {
	return func(o *options, v string) error {
		n, err := strconv.Atoi(v)
		if err != nil || n < least {
			return fmt.Errorf("%q is not a whole number from %d on", v, least)
		}
		*field(o) = n
		return nil
	}
}

func millisecondsTo(field func(o *options) *time.Duration) func(*options, string) error {
	return func(o *options, v string) error {
		n, err := strconv.Atoi(v)
		if err != nil || n < 1 {
			return fmt.Errorf("%q is not a number of milliseconds", v)
		}
		*field(o) = time.Duration(n) * time.Millisecond
		return nil
	}
}

func setThreshold(o *options, v string) (err error) {
	if o.threshold, err = strconv.ParseFloat(v, 64); err != nil || !(o.threshold >= 0 && o.threshold <= 100) {
		return fmt.Errorf("%q is not a percentage", v)
	}
	return nil
}

// everyVerb are the options that all verbs take.
var everyVerb = []string{"pass", "user", "askpass", "tls", "cacert", "cert", "key", "sni", "insecure", "quiet", "json", "help"}

// anyVerb are options that verbs accept without listing them, as redis-cli does: there is nothing to ask, or it is done in any case.
var anyVerb = []string{"yes", "search-multiple-owners"}

var optionTable = []option{
	{[]string{"pass", "a"}, "PASSWORD", "password of the nodes; better in the environment, as REDISCLI_AUTH", textTo(func(o *options) *string { return &o.who.pass })},
	{[]string{"user"}, "NAME", "ACL user of the nodes", textTo(func(o *options) *string { return &o.who.user })},
	{[]string{"askpass"}, "", "read the password from standard input", flagTo(func(o *options) *bool { return &o.askPass })},
	{[]string{"tls"}, "", "connect by TLS, to the nodes' tls-port", flagTo(func(o *options) *bool { return &o.tls.on })},
	{[]string{"cacert"}, "FILE", "who signs the nodes' certificates (default: who the system trusts)", textTo(func(o *options) *string { return &o.tls.cacert })},
	{[]string{"cert"}, "FILE", "certificate to show to the nodes", textTo(func(o *options) *string { return &o.tls.cert })},
	{[]string{"key"}, "FILE", "private key of that certificate", textTo(func(o *options) *string { return &o.tls.key })},
	{[]string{"sni"}, "NAME", "name of the server to ask for by TLS", textTo(func(o *options) *string { return &o.tls.sni })},
	{[]string{"insecure"}, "", "do not check the nodes' certificates", flagTo(func(o *options) *bool { return &o.tls.insecure })},
	{[]string{"quiet", "q"}, "", "print problems only", flagTo(func(o *options) *bool { return &o.quiet })},
	{[]string{"json"}, "", "print the result as one JSON object", flagTo(func(o *options) *bool { return &o.json })},
	{[]string{"help", "h"}, "", "print this help", flagTo(func(o *options) *bool { return &o.help })},
	{[]string{"yes", "y"}, "", "do not ask before something changes", flagTo(func(o *options) *bool { return &o.yes })},
	{[]string{"replicas"}, "N", "replicas of each primary (default 0)", numberTo(0, func(o *options) *int { return &o.replicas })},
	{[]string{"search-multiple-owners"}, "", "also look for keys that are not where their slot is", flagTo(func(o *options) *bool { return &o.strays })},
	{[]string{"if-needed"}, "", "if the nodes are a cluster already, only wait until it is ok", flagTo(func(o *options) *bool { return &o.ifNeeded })},
	{[]string{"only-primaries", "only-masters"}, "", "ask primaries only", flagTo(func(o *options) *bool { return &o.onlyPrimaries })},
	{[]string{"from"}, "NODE,...", "who gives slots, or \"all\"", textTo(func(o *options) *string { return &o.from })},
	{[]string{"to"}, "NODE", "who gets slots", textTo(func(o *options) *string { return &o.to })},
	{[]string{"slots"}, "N", "how many slots move", numberTo(1, func(o *options) *int { return &o.slots })},
	{[]string{"by"}, "WHAT", "what is shared out: slots (default), keys, memory or load", setMeasure},
	{[]string{"weight"}, "NODE=WEIGHT ...", "how much of the slots a primary gets (default 1)", func(o *options, v string) error {
		o.weights = append(o.weights, strings.Split(v, ",")...)
		return nil
	}},
	{[]string{"use-empty-primaries", "use-empty-masters"}, "", "primaries without slots get their share, too", flagTo(func(o *options) *bool { return &o.useEmpty })},
	{[]string{"threshold"}, "PERCENT", "how far from its share a primary may be (default 2)", setThreshold},
	{[]string{"dry-run", "simulate"}, "", "say what would be done, and change nothing", flagTo(func(o *options) *bool { return &o.dryRun })},
	{[]string{"timeout"}, "MILLISECONDS", "for each step of moving keys (default 60000)", millisecondsTo(func(o *options) *time.Duration { return &o.timeout })},
	{[]string{"pipeline"}, "N", "how many keys move at once (default 100)", numberTo(1, func(o *options) *int { return &o.pipeline })},
	{[]string{"replace"}, "", "keys that the target has already are overwritten", flagTo(func(o *options) *bool { return &o.replace })},
	{[]string{"copy"}, "", "the source keeps its keys", flagTo(func(o *options) *bool { return &o.copy })},
	{[]string{"from-pass"}, "PASSWORD", "password of the source", textTo(func(o *options) *string { return &o.fromWho.pass })},
	{[]string{"from-user"}, "NAME", "ACL user of the source", textTo(func(o *options) *string { return &o.fromWho.user })},
	{[]string{"from-askpass"}, "", "read the source's password from standard input", flagTo(func(o *options) *bool { return &o.fromAskPass })},
	{[]string{"replica", "slave"}, "", "the new node becomes a replica", flagTo(func(o *options) *bool { return &o.asReplica })},
	{[]string{"primary-id", "master-id"}, "NODE", "whose replica (default: the primary with the fewest)", textTo(func(o *options) *string { return &o.primary })},
	{[]string{"key-by-key"}, "", "migrate with MIGRATE, not atomically; a full target may evict keys", flagTo(func(o *options) *bool { return &o.keyByKey })},
	{[]string{"drain"}, "", "first move its slots to the other primaries", flagTo(func(o *options) *bool { return &o.drain })},
	{[]string{"force"}, "", "the primary is down, and the other primaries agree", flagTo(func(o *options) *bool { return &o.force })},
	{[]string{"takeover"}, "", "most primaries are down: nobody is asked", flagTo(func(o *options) *bool { return &o.takeover })},
	{[]string{"fix-with-unreachable-primaries", "fix-with-unreachable-masters"}, "", "give away the slots of primaries that are gone", flagTo(func(o *options) *bool { return &o.unreachableToo })},
	{[]string{"count"}, "N", "end after so many refreshes", numberTo(1, func(o *options) *int { return &o.count })},
	{[]string{"only-replicas"}, "", "ask replicas only", flagTo(func(o *options) *bool { return &o.onlyReplicas })},
}

func findOption(name string) *option {
	for i := range optionTable {
		for _, n := range optionTable[i].names {
			if n == name {
				return &optionTable[i]
			}
		}
	}
	return nil
}

// spelling is how help and errors write the option.
func (p *option) spelling() string {
	text := "--" + p.names[0]
	for _, n := range p.names[1:] {
		if len(n) == 1 {
			text = "-" + n + ", " + text
		}
	}
	if p.arg != "" {
		text += " " + p.arg
	}
	return text
}

// optionName takes the dashes and redis-cli's prefix away; ok is false for words that are no options.
func optionName(word string) (name string, ok bool) {
	if name, ok = strings.CutPrefix(word, "--"); ok {
		return strings.TrimPrefix(name, "cluster-"), name != ""
	}
	name, ok = strings.CutPrefix(word, "-")
	return name, ok && len(name) == 1 && (name[0] < '0' || name[0] > '9')
}

// parseArgs sorts the command line into options and other words. Options may stand anywhere, before the verb, too, as they do with
// redis-cli. The command of the verb call keeps its own: there only words with the prefix --cluster- are options.
func parseArgs(args []string, o *options) (words []string, used []*option, err error) {
	for i := 0; i < len(args); i++ {
		name, isOption := optionName(args[i])
		inCommand := len(words) > 2 && words[0] == "call"
		if !isOption || inCommand && !strings.HasPrefix(args[i], "--cluster-") {
			if args[i] == "--" && !inCommand {
				return append(words, args[i+1:]...), used, nil
			}
			words = append(words, args[i])
			continue
		}
		name, value, joined := strings.Cut(name, "=")
		p := findOption(name)
		shown := args[i]
		if joined && (p == nil || safetext.SuggestsSecret(name)) {
			shown = strings.TrimSuffix(shown, "="+value) // The value may be a password.
		}
		switch {
		case p == nil:
			return nil, nil, usagef("there is no option %s", shown)
		case p.arg == "" && joined:
			return nil, nil, usagef("%s takes no value", shown)
		case p.arg != "" && !joined:
			if i++; i == len(args) {
				return nil, nil, usagef("%s needs a value: %s", args[i-1], p.spelling())
			}
			value = args[i]
		}
		if err := p.set(o, value); err != nil {
			return nil, nil, usagef("--%s: %v", name, err)
		}
		if p.names[0] == "weight" { // redis-cli takes a list of words
			for ; i+1 < len(args) && strings.Contains(args[i+1], "=") && !strings.HasPrefix(args[i+1], "-"); i++ {
				o.weights = append(o.weights, args[i+1])
			}
		}
		used = append(used, p)
	}
	return words, used, nil
}
