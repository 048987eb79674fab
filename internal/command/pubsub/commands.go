package pubsub

import (
	"clusternode/internal/command/core"
	"clusternode/internal/trait"
	"clusternode/slots"
)

// Specs are the commands of channels. Who listens to what is the server's
// (package pubsub), so all handlers but one are, too.
var Specs = []*core.Spec{
	{Name: "subscribe", Arity: -2, Flags: subscribeFlags, Traits: trait.Scoped | trait.Subscription | trait.Listens,
		Cost: subscribeCost},
	{Name: "unsubscribe", Arity: -1, Flags: subscribeFlags, Traits: trait.Scoped | trait.Subscription,
		Cost: subscribeCost},
	{Name: "psubscribe", Arity: -2, Flags: subscribeFlags, Traits: trait.Scoped | trait.Subscription | trait.Listens,
		Cost: subscribeCost},
	{Name: "punsubscribe", Arity: -1, Flags: subscribeFlags, Traits: trait.Scoped | trait.Subscription,
		Cost: subscribeCost},
	{Name: "publish", Arity: 3, Flags: core.PubSub | core.Loading | core.Stale | core.Fast | core.MayReplicate,
		Traits: trait.Scoped, Cost: publishCost},
	{Name: "ssubscribe", Arity: -2, Flags: subscribeFlags, Traits: trait.Scoped | trait.Subscription | trait.Listens,
		Keys: shardChannels(-1), Cost: subscribeCost},
	{Name: "sunsubscribe", Arity: -1, Flags: subscribeFlags, Traits: trait.Scoped | trait.Subscription,
		Keys: shardChannels(-1), Cost: subscribeCost},
	{Name: "spublish", Arity: 3, Flags: core.PubSub | core.Loading | core.Stale | core.Fast | core.MayReplicate,
		Traits: trait.Scoped, Keys: shardChannels(0)},
	{Name: "pubsub", Arity: -2, Subs: []*core.Spec{
		{Name: "channels", Arity: -2, Flags: pubsubFlags, Traits: trait.Scoped | trait.EveryNode, Cost: listCost},
		{Name: "numsub", Arity: -2, Flags: pubsubFlags, Traits: trait.Scoped | trait.EveryNode},
		{Name: "numpat", Arity: 2, Flags: pubsubFlags, Traits: trait.Scoped | trait.EveryNode},
		{Name: "shardchannels", Arity: -2, Flags: pubsubFlags, Traits: trait.Scoped | trait.EveryNode, Cost: listCost},
		{Name: "shardnumsub", Arity: -2, Flags: pubsubFlags, Traits: trait.Scoped | trait.EveryNode},
		{Name: "help", Arity: 2, Flags: core.Loading | core.Stale, Handler: core.HelpHandler("PUBSUB", pubsubHelp...)},
	}},
}

const (
	subscribeFlags = core.PubSub | core.NoScript | core.Loading | core.Stale
	pubsubFlags    = core.PubSub | core.Loading | core.Stale
)

// shardChannels is the key spec of channels that live in slots like keys.
func shardChannels(last int) []core.KeySpec {
	return []core.KeySpec{{Flags: core.KeyNotKey, Index: 1, Last: last, Step: 1}}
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

// TenantTopics is implemented by Topics that have a namespace for each tenant.
type TenantTopics interface {
	OfTenant(t slots.Tenant) core.Topics
}

// topics returns the Topics of the client's namespace.
func topics(c *core.Ctx) core.Topics {
	if t := c.C.Tenant(); t != 0 {
		if all, ok := c.Env.Topics.(TenantTopics); ok {
			return all.OfTenant(t)
		}
	}
	return c.Env.Topics
}

// What one comparison with a pattern takes, about, and one name of a list.
const (
	matchCost = 60 // ns
	nameCost  = 150
)

func publishCost(c *core.Ctx) int64 { return int64(topics(c).Candidates(c.Args[1])) * matchCost }
func listCost(c *core.Ctx) int64    { return int64(topics(c).Listed()) * nameCost }

// subscribeCost is for those that name what they begin or end, or end all.
func subscribeCost(c *core.Ctx) int64 {
	if len(c.Args) == 1 {
		return core.CostOfUnsubscribingAll(c)
	}
	return int64(len(c.Args)) * core.NanosPerSubscription
}
