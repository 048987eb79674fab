package trait

// Set is a combination of traits.
type Set uint32

// Has reports whether s includes any of the traits.
func (s Set) Has(traits Set) bool { return s&traits != 0 }

const (
	// A command that uses more than the keys it names must have one of these three.

	NoTenants Set = 1 << iota // tenants may not run the command, nor its subcommands without Scoped or Neutral
	Scoped                    // the handler restricts the command to the client's tenant
	Neutral                   // the command concerns only the connection, or constants

	// These say where the proxy sends a command. The default is the owner of its keys or pinned database, or else its own node.

	OnPrimary        // to any primary
	Splits           // to the owner of each key
	EveryShard       // to all primaries, unless the database is pinned
	EveryShardAlways // to all primaries in any database
	ShardStats       // to all primaries for a sharded tenant, whose statistics are combined
	EveryNode        // to all nodes, because each has some of the clients
	OwnNode          // to the proxy's node in any database, because the command describes the client
	SetsState        // to every node that the client uses, now or later
	Subscription     // to the nodes that have the client's subscriptions

	// These say what the proxy port allows.

	ClusterOnly   // refused with its subcommands, as by a standalone server
	NodePortOnly  // refused like an administrative command
	AdminViaProxy // administrative, but allowed: the command inspects a node, or concerns clients or shared users

	Listens         // the command subscribes or turns on tracking
	WhileSubscribed // a RESP2 subscriber may run the command, besides those with Subscription
	CopiesValue     // the reply is a whole string value, and the command has no Cost
	WholeDB         // the command uses the selected database even if it names no key
	SkipsGate       // the command has Blocks, but in a tenant's transaction it waits at most for the event loops
	Amplifies       // the command can store much more than its arguments have; package isolation derives this
)

// Under returns the traits of a subcommand, including those that it inherits.
func (s Set) Under(parent Set) Set {
	if !s.Has(Scoped | Neutral) {
		s |= parent & NoTenants
	}
	return s | parent&ClusterOnly
}

// ForSubscribers reports whether a RESP2 subscriber may run a command with these traits.
func (s Set) ForSubscribers() bool { return s.Has(Subscription | WhileSubscribed) }
