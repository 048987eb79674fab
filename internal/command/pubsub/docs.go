package pubsub

import "clusternode/internal/command/core"

func init() { core.Document("pubsub", pubsubDocs) }

// pubsubDocs documents Specs.
var pubsubDocs = map[string]core.DocEntry{
	"psubscribe":           {Since: "2.0.0", Complexity: "O(N), N the patterns", Summary: "Subscribes to channel patterns.", Args: "pattern:pattern..."},
	"publish":              {Since: "2.0.0", Complexity: "O(N+M), N the subscribers of the channel, M the patterns that begin like it", Summary: "Sends a message to a channel.", Args: "channel message"},
	"pubsub":               {Since: "2.8.0", Complexity: "depends on the subcommand", Summary: "Inspects pub/sub channels and subscriptions."},
	"pubsub|channels":      {Since: "2.8.0", Complexity: "O(N), N the channels", Summary: "The channels that have subscribers.", Args: "[pattern:pattern]"},
	"pubsub|help":          {Since: "6.2.0", Summary: "Describes the subcommands."},
	"pubsub|numpat":        {Since: "2.8.0", Summary: "The number of patterns that have subscribers."},
	"pubsub|numsub":        {Since: "2.8.0", Complexity: "O(N), N the channels asked for", Summary: "The number of subscribers per channel.", Args: "[channel...]"},
	"pubsub|shardchannels": {Since: "7.0.0", Complexity: "O(N), N the shard channels", Summary: "The shard channels that have subscribers.", Args: "[pattern:pattern]"},
	"pubsub|shardnumsub":   {Since: "7.0.0", Complexity: "O(N), N the shard channels asked for", Summary: "The number of subscribers per shard channel.", Args: "[shardchannel...]"},
	"punsubscribe":         {Since: "2.0.0", Complexity: "O(N), N the patterns", Summary: "Unsubscribes from channel patterns.", Args: "[pattern:pattern...]"},
	"spublish":             {Since: "7.0.0", Complexity: "O(N), N the subscribers of the shard channel", Summary: "Sends a message to a shard channel.", Args: "shardchannel message"},
	"ssubscribe":           {Since: "7.0.0", Complexity: "O(N), N the shard channels", Summary: "Subscribes to shard channels.", Args: "shardchannel..."},
	"subscribe":            {Since: "2.0.0", Complexity: "O(N), N the channels", Summary: "Subscribes to channels.", Args: "channel..."},
	"sunsubscribe":         {Since: "7.0.0", Complexity: "O(N), N the shard channels", Summary: "Unsubscribes from shard channels.", Args: "[shardchannel...]"},
	"unsubscribe":          {Since: "2.0.0", Complexity: "O(N), N the channels", Summary: "Unsubscribes from channels.", Args: "[channel...]"},
}
