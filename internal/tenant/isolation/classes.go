package isolation

import (
	"strings"

	"clusternode/command"
)

// Class says why a tenant can use a command without reaching anything of others, or that it cannot.
type Class uint8

// The classes.
const (
	Unclassified Class = iota // refused, and fails the tests
	Refused
	OwnKeys // uses only keys that it names in the tenant's databases
	Scoped  // its handler restricts it to the tenant
	Neutral // concerns only the connection, or constants
)

// classes has full names, and containers with "|*" for their remaining subcommands.
var classes = index(map[Class]string{
	Refused: `acl|* asking bgrewriteaof bgsave client|import-source client|no-evict client|pause client|unpause cluster|*
		clusterscan commandlog|* config|resetstat config|rewrite debug debug|* failover fcall fcall_ro function|* hotkeys|*
		latency|* memory|doctor memory|malloc-stats memory|purge migrate module|* monitor pfdebug pfselftest psync readonly
		readwrite replconf replicaof restore-asking save script|debug shutdown slaveof sync trimslots ft._dump ft.config|set`,
	Scoped: `client|kill client|list client|tracking client|unblock config|get config|set copy dbsize eval eval_ro evalsha
		evalsha_ro flushall flushdb info keys memory|stats move psubscribe publish pubsub|channels pubsub|numpat pubsub|numsub
		pubsub|shardchannels pubsub|shardnumsub punsubscribe randomkey role scan script|exists script|flush script|kill
		script|load script|show select slowlog|get slowlog|len slowlog|reset spublish ssubscribe subscribe sunsubscribe swapdb
		unsubscribe
		ft._aliasaddifnx ft._aliasdelifx ft._alterifnx ft._createifnx ft._dropifx ft._dropindexifx ft._list ft.aggregate
		ft.aliasadd ft.aliasdel ft.aliaslist ft.aliasupdate ft.alter ft.create ft.cursor|del ft.cursor|read ft.drop ft.dropindex
		ft.explain ft.explaincli ft.hybrid ft.info ft.profile ft.search ft.syndump ft.synupdate ft.tagvals
		ts.mget ts.mrange ts.mrevrange ts.queryindex`,
	Neutral: `acl|whoami auth client|caching client|capa client|getname client|getredir client|id client|info client|no-touch
		client|reply client|setinfo client|setname client|trackinginfo command command|count command|docs command|getkeys
		command|getkeysandflags command|info command|list discard echo exec hello lastsave lolwut module|list multi ping quit
		reset time unwatch wait waitaof ft.config|get ft.dictadd ft.dictdel ft.dictdump ft.spellcheck`,
})

func index(lists map[Class]string) map[string]Class {
	byName := map[string]Class{}
	for class, names := range lists {
		for name := range strings.FieldsSeq(names) {
			byName[name] = class
		}
	}
	return byName
}

// ClassOf classifies a command or subcommand.
func ClassOf(spec *command.Spec) Class {
	root, _, _ := strings.Cut(spec.FullName(), "|")
	for _, name := range []string{spec.FullName(), root + "|*"} {
		if class, listed := classes[name]; listed {
			return class
		}
	}
	switch {
	case spec.Is(command.Admin | command.Protected | command.PubSub):
		return Unclassified
	case spec.Name == "help", spec.Handler == nil && len(spec.Subs) > 0:
		return Neutral
	case (len(spec.Keys) > 0 || spec.FindKeys != nil) && spec.Lock == command.LockKeys && !spec.Blocks:
		return OwnKeys
	}
	return Unclassified
}
