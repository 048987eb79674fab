package server

import "clusternode/internal/tenant"

// queryReplyBytes returns how much of a connection's output, which may have replies to queries, is working memory of
// an account. That part evicts no keys. charged is the previous result.
func queryReplyBytes(output, charged int64, account *tenant.Tenant) int64 {
	output &^= chargeUnit - 1
	if output > charged && account.Overdrawn() { // clients that do not read must not exhaust the node
		return charged
	}
	return output
}
