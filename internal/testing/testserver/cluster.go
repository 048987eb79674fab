package testserver

// StartCluster starts n nodes in cluster mode, each with its share of the slots, introduces them to each other and returns
// when all of them say that the cluster is ok.
func StartCluster(t TB, bin Binary, n int, args ...string) []*Server {
	t.Helper()
	nodes := StartNodes(t, bin, n, args...)
	if err := Form(Shards(n), nodes...); err != nil {
		t.Fatalf("%v", err)
	}
	return nodes
}

// StartNodes starts n nodes in cluster mode that know nothing of each other. Their node timeout is 2 seconds, for tests
// of failures. A test with several nodes that expects no failure should pass a longer one.
func StartNodes(t TB, bin Binary, n int, args ...string) []*Server {
	t.Helper()
	var nodes []*Server
	for range n {
		nodes = append(nodes, Start(t, bin, Options{Args: append([]string{"--cluster-enabled", "yes", "--cluster-node-timeout", "2000"}, args...)}))
	}
	t.Cleanup(func() {
		if t.Failed() {
			logViews(t, nodes)
		}
	})
	return nodes
}

// logViews shows what each node thinks of the cluster.
func logViews(t TB, nodes []*Server) {
	for _, s := range nodes {
		for _, about := range []string{"INFO", "NODES"} {
			v, err := Do(s.Addr, "CLUSTER", about)
			t.Logf("CLUSTER %s of %s: %v\n%s", about, s.Addr, err, v.Str)
		}
	}
}
