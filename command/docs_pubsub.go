package command

// pubsubDocs documents PubSubSpecs.
var pubsubDocs = map[string]doc{
	"psubscribe":           {since: "2.0.0", complexity: "O(N), N the patterns", summary: "Subscribes to channel patterns.", args: "pattern:pattern..."},
	"publish":              {since: "2.0.0", complexity: "O(N+M), N the subscribers of the channel, M the patterns that begin like it", summary: "Sends a message to a channel.", args: "channel message"},
	"pubsub":               {since: "2.8.0", complexity: "depends on the subcommand", summary: "Inspects pub/sub channels and subscriptions."},
	"pubsub|channels":      {since: "2.8.0", complexity: "O(N), N the channels", summary: "The channels that have subscribers.", args: "[pattern:pattern]"},
	"pubsub|help":          {since: "6.2.0", summary: "Describes the subcommands."},
	"pubsub|numpat":        {since: "2.8.0", summary: "The number of patterns that have subscribers."},
	"pubsub|numsub":        {since: "2.8.0", complexity: "O(N), N the channels asked for", summary: "The number of subscribers per channel.", args: "[channel...]"},
	"pubsub|shardchannels": {since: "7.0.0", complexity: "O(N), N the shard channels", summary: "The shard channels that have subscribers.", args: "[pattern:pattern]"},
	"pubsub|shardnumsub":   {since: "7.0.0", complexity: "O(N), N the shard channels asked for", summary: "The number of subscribers per shard channel.", args: "[shardchannel...]"},
	"punsubscribe":         {since: "2.0.0", complexity: "O(N), N the patterns", summary: "Unsubscribes from channel patterns.", args: "[pattern:pattern...]"},
	"spublish":             {since: "7.0.0", complexity: "O(N), N the subscribers of the shard channel", summary: "Sends a message to a shard channel.", args: "shardchannel message"},
	"ssubscribe":           {since: "7.0.0", complexity: "O(N), N the shard channels", summary: "Subscribes to shard channels.", args: "shardchannel..."},
	"subscribe":            {since: "2.0.0", complexity: "O(N), N the channels", summary: "Subscribes to channels.", args: "channel..."},
	"sunsubscribe":         {since: "7.0.0", complexity: "O(N), N the shard channels", summary: "Unsubscribes from shard channels.", args: "[shardchannel...]"},
	"unsubscribe":          {since: "2.0.0", complexity: "O(N), N the channels", summary: "Unsubscribes from channels.", args: "[channel...]"},
}
