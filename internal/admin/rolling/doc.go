// Package rolling is the engine of `clusternode cluster restart`. It runs an operator's shell command for one node at a
// time, and waits for the health of the whole cluster in between.
//
// It reads the cluster again before each node, because roles change meanwhile. A node counts as restarted only when the
// same node ID reports another run ID.
//
// Start reading at restart.go. template.go keeps what the nodes announce from being interpreted by a shell.
// unsaved.go stops a run that would lose users, libraries or settings.
// databases.go has the exception to the health rule that a run needs to add databases.
package rolling
