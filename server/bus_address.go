package server

import "math"

var (
	errNoBusBind = phrase("No bind address is configured, but it is required for the Cluster bus.")
	errNoBusPort = phrase("Redis port number too high. Cluster communication port is 10,000 port numbers higher than your Redis port. " +
		"Your Redis port number must be 55535 or less.")
)

// checkAddress refuses a configuration that leaves the bus no address to listen on.
func (b *bus) checkAddress() error {
	switch {
	case len(b.s.cfg.Strings("bind")) == 0:
		return errNoBusBind
	case b.config().BusPort > math.MaxUint16:
		return errNoBusPort
	}
	return nil
}

// rebind applies CONFIG SET bind to the bus. A node announces one IP address for
// its client port and its bus port, so they have to move together.
func (b *bus) rebind() error {
	bind := b.s.cfg.Strings("bind")
	if len(bind) == 0 {
		return errNoBusBind
	}
	if err := b.node.SetBind(bind); err != nil {
		b.s.log.Warning("Failed to apply bind: %v", err)
		return errNoBind
	}
	return nil
}
