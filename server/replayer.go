package server

// Replayer executes commands as if they came from the AOF, in a tool's private server. It checks no permissions, and
// reports failed commands in the log. It is not safe for concurrent use.
type Replayer struct {
	applier    *applier
	partitions int64 // bytes, as last measured
	due        int   // bytes of commands until the next measurement
}

// NewReplayer returns a Replayer for a server that has loaded its data. Close it before the server.
func NewReplayer(s *Server) *Replayer { return &Replayer{applier: s.newFileApplier()} }

// Apply executes complete commands in RESP, and returns the memory that the data then occupies.
func (r *Replayer) Apply(commands []byte) (memory int64, err error) {
	a := r.applier
	err = a.replay(commands)
	ks := a.s.ks
	if r.due -= len(commands); r.due <= 0 { // Memory visits every database.
		r.partitions = ks.Memory().PartitionBytes
		r.due = 256 << 10
	}
	pool := ks.Pool().Stats()
	return pool.Used + pool.Spare + r.partitions, err
}

// Close releases the Replayer.
func (r *Replayer) Close() { r.applier.Close() }
