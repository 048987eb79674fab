# Two clusters whose nodes meet by mistake stay two.
cluster a a1, b b1, c c1
cluster x x1, y y1, z z1
meet x by a
meet b1 by y
expect the log says refused: the nodes belong to different clusters
wait 20s
expect a a1 b b1 c c1 agree
expect x x1 y y1 z z1 agree
expect a knows 6 nodes
expect x knows 6 nodes
