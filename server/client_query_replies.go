package server

import (
	"clusternode/command"
	"clusternode/internal/tenant"
)

// queryReplies counts the unread replies to a connection's queries as working memory, so that they evict no keys.
// Only the connection's owner uses it.
type queryReplies struct {
	ofNode  bool // another node sends its queries on the connection
	pending bool // the output may have the reply to a query
	charge  tenant.Charge
}

// concern reports whether update must be called for a connection whose last command, which may be nil, is this.
func (q *queryReplies) concern(last *command.Spec) bool { return q.pending || q.follow(last) }

func (q *queryReplies) follow(last *command.Spec) bool {
	return q.ofNode || last != nil && last.QueriesDB
}

// update returns how many bytes of the output do not count toward maxmemory.
func (q *queryReplies) update(last *command.Spec, output int64, account *tenant.Tenant) int64 {
	q.pending = q.follow(last) || output > 0
	output &^= chargeUnit - 1
	if output > q.charge.Bytes() && account.Overdrawn() { // clients that do not read must not exhaust the node
		return q.charge.Bytes()
	}
	q.charge.Set(account, output)
	return q.charge.Bytes()
}
