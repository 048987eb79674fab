# MEET of an address where nobody listens is given up, MEET of itself does nothing, and MEET of a
# member neither.
cluster a a1, b b1, c c1
meet nobody by a
meet a by a
meet b by a
expect the log says handshake timed out
expect all agree
expect a knows 6 nodes
