package command

import (
	"clusternode/internal/trait"
	"clusternode/slots"
)

// PubSubSpecs are the commands of channels. Who listens to what is the server's
// (package pubsub), so all handlers but one are, too.
var PubSubSpecs = []*Spec{
	{Name: "subscribe", Arity: -2, Flags: subscribeFlags, Traits: trait.Scoped | trait.Subscription | trait.Listens, Cost: subscribeCost},
	{Name: "unsubscribe", Arity: -1, Flags: subscribeFlags, Traits: trait.Scoped | trait.Subscription, Cost: subscribeCost},
	{Name: "psubscribe", Arity: -2, Flags: subscribeFlags, Traits: trait.Scoped | trait.Subscription | trait.Listens, Cost: subscribeCost},
	{Name: "punsubscribe", Arity: -1, Flags: subscribeFlags, Traits: trait.Scoped | trait.Subscription, Cost: subscribeCost},
	{Name: "publish", Arity: 3, Flags: PubSub | Loading | Stale | Fast | MayReplicate, Traits: trait.Scoped, Cost: publishCost},
	{Name: "ssubscribe", Arity: -2, Flags: subscribeFlags, Traits: trait.Scoped | trait.Subscription | trait.Listens, Keys: shardChannels(-1), Cost: subscribeCost},
	{Name: "sunsubscribe", Arity: -1, Flags: subscribeFlags, Traits: trait.Scoped | trait.Subscription, Keys: shardChannels(-1), Cost: subscribeCost},
	{Name: "spublish", Arity: 3, Flags: PubSub | Loading | Stale | Fast | MayReplicate, Traits: trait.Scoped, Keys: shardChannels(0)},
	{Name: "pubsub", Arity: -2, Subs: []*Spec{
		{Name: "channels", Arity: -2, Flags: pubsubFlags, Traits: trait.Scoped | trait.EveryNode, Cost: listCost},
		{Name: "numsub", Arity: -2, Flags: pubsubFlags, Traits: trait.Scoped | trait.EveryNode},
		{Name: "numpat", Arity: 2, Flags: pubsubFlags, Traits: trait.Scoped | trait.EveryNode},
		{Name: "shardchannels", Arity: -2, Flags: pubsubFlags, Traits: trait.Scoped | trait.EveryNode, Cost: listCost},
		{Name: "shardnumsub", Arity: -2, Flags: pubsubFlags, Traits: trait.Scoped | trait.EveryNode},
		{Name: "help", Arity: 2, Flags: Loading | Stale, Handler: helper("PUBSUB", pubsubHelp...)},
	}},
}

const (
	subscribeFlags = PubSub | NoScript | Loading | Stale
	pubsubFlags    = PubSub | Loading | Stale
)

// shardChannels is the key spec of channels that live in slots like keys.
func shardChannels(last int) []KeySpec {
	return []KeySpec{{Flags: KeyNotKey, Index: 1, Last: last, Step: 1}}
}

var pubsubHelp = []string{
	"CHANNELS [<pattern>]",
	"    Return the currently active channels matching a <pattern> (default: '*').",
	"NUMPAT",
	"    Return number of subscriptions to patterns.",
	"NUMSUB [<channel> ...]",
	"    Return the number of subscribers for the specified channels, excluding",
	"    pattern subscriptions(default: no channels).",
	"SHARDCHANNELS [<pattern>]",
	"    Return the currently active shard level channels matching a <pattern> (default: '*').",
	"SHARDNUMSUB [<shardchannel> ...]",
	"    Return the number of subscribers for the specified shard level channel(s)",
}

// Topics is what the cost of a command depends on.
type Topics interface {
	// Listed is how many channels and shard channels have subscribers.
	Listed() int
	// Candidates is how many patterns a message to the channel is compared with.
	Candidates(channel []byte) int
	// Held is how many subscriptions the client has.
	Held(c *Client) int
}

// TenantTopics is implemented by Topics that have a namespace for each tenant.
type TenantTopics interface {
	OfTenant(t slots.Tenant) Topics
}

// topics returns the Topics of the client's namespace.
func (c *Ctx) topics() Topics {
	if t := c.C.Tenant(); t != 0 {
		if all, ok := c.Env.Topics.(TenantTopics); ok {
			return all.OfTenant(t)
		}
	}
	return c.Env.Topics
}

// publishesInSlot reports whether a command is the PUBLISH of a pinned tenant. It does not use the cluster bus, so it is
// routed and held like a command with a key.
func (s *Spec) publishesInSlot(c *Client) bool {
	return s.Is(PubSub) && s.Name == "publish" && c != nil && c.Tenant().Pinned()
}

// What one comparison with a pattern takes, about, and one name of a list.
const (
	matchCost = 60 // ns
	nameCost  = 150
	entryCost = 400 // a subscription that begins or ends
)

func publishCost(c *Ctx) int64 { return int64(c.topics().Candidates(c.Args[1])) * matchCost }
func listCost(c *Ctx) int64    { return int64(c.topics().Listed()) * nameCost }

// subscribeCost is for those that name what they begin or end, or end all.
func subscribeCost(c *Ctx) int64 {
	if len(c.Args) == 1 {
		return heldCost(c)
	}
	return int64(len(c.Args)) * entryCost
}

// heldCost is what it takes to end all subscriptions of the client.
func heldCost(c *Ctx) int64 {
	if !c.C.Has(ClientPubSub) {
		return 0
	}
	return int64(c.Env.Topics.Held(c.C)) * entryCost
}
