// Package topology reads a cluster through its client ports, judges it, and changes its membership. It works with Redis
// and Valkey too, and with clusters of which only some nodes answer.
//
// # Words
//
//   - Access: the credentials and the context with which a tool reaches the nodes.
//   - Node: a member with what it says about itself. The opinions of others count only if it does not answer.
//   - View: all nodes, each asked at the same time.
//   - Problem: something that is wrong, with a remedy. Package internal/observe/health defines the kinds.
//
// view.go reads a cluster, and side.go also accepts a standalone server or a configuration endpoint.
// problems.go and health.go judge a view, and repairs.go plans what fix does.
// holders.go finds the keys of uncovered slots, and advice.go recommends commands.
// voters.go reads who votes, and risks.go judges that. shared.go reads the shared state.
// regions.go reads the regions and the standbys, and regions_*.go summarize, judge, switch and promote them.
// election.go predicts whether a lost primary will be replaced. refusing.go reads nodes that are loading.
// unsaved*.go find what a restart loses. password.go describes a node that refuses the login.
// form.go creates a cluster, members.go changes its members, and settle.go waits until the nodes agree.
//
// Start reading at view.go.
package topology
