// Package testserver declares the type behind clustertest.TB. The test servers are in internal/testing/testserver.
//
// clustertest.TB is an alias, so the import path of its target is part of the released API: moving the declaration
// would change the signature of clustertest.Start for tools that compare APIs. Nothing else belongs in this package.
package testserver
