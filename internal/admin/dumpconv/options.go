package dumpconv

// DefaultMaxPayload is the default of proto-max-bulk-len.
const DefaultMaxPayload = 512 << 20

// Options are the arguments of RESTORE after the payload. The expiration time is always absolute.
type Options struct {
	Replace    bool
	Idle, Freq int64 // negative if unknown
}

// Len returns the number of arguments that Write produces.
func (o Options) Len() (n int) {
	o.Write(func(string) { n++ }, func(int64) { n++ })
	return n
}

// Write passes each argument to text or number.
func (o Options) Write(text func(string), number func(int64)) {
	text("ABSTTL")
	if o.Replace {
		text("REPLACE")
	}
	switch { // RESTORE rejects both together.
	case o.Idle >= 0:
		text("IDLETIME")
		number(o.Idle)
	case o.Freq >= 0:
		text("FREQ")
		number(o.Freq)
	}
}
