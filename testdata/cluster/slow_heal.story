# Nobody had a majority, and the links come back one after the other. That a and b have both not heard of c for long is no reason to
# replace it. If it stays away it is replaced all the same.
cluster a a1, b b1, c c1
set all cluster-node-timeout 5000
cut a a1
cut b b1
cut c
wait 20s
heal
cut c
wait 2s
heal
wait 10s
expect c serves shard c
cut a a1
cut b b1
crash c
wait 20s
heal
expect c1 serves shard c
