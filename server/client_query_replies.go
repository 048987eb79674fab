package server

import (
	"clusternode/internal/command/core"
	"clusternode/internal/tenant"
)

// queryReplies counts the unread replies to a connection's queries as working memory, so that they evict no keys.
// Only the connection's owner uses it.
type queryReplies struct {
	ofNode  bool // another node sends its queries on the connection
	pending bool // the output may have the reply to a query
}

// concern reports whether update must be called for a connection whose last command, which may be nil, is this.
func (q *queryReplies) concern(last *core.Spec) bool { return q.pending || q.follow(last) }

func (q *queryReplies) follow(last *core.Spec) bool {
	return q.ofNode || last != nil && last.QueriesDB
}

// update returns how many bytes of the output to charge to the account instead of maxmemory. charged is the last result.
func (q *queryReplies) update(last *core.Spec, output, charged int64, account *tenant.Tenant) int64 {
	q.pending = q.follow(last) || output > 0
	output &^= chargeUnit - 1
	if output > charged && account.Overdrawn() { // clients that do not read must not exhaust the node
		return charged
	}
	return output
}
