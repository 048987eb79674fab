package listen

import "slices"

// proxyPorts describes the proxy ports that should be open.
func (s *Set) proxyPorts() []*Listener {
	if s.noProxy {
		return nil
	}
	return []*Listener{
		{Network: "tcp", port: int(s.cfg.Int("proxy-port")), Proxy: true},
		{Network: "tcp", port: int(s.cfg.Int("proxy-tls-port")), Proxy: true, TLS: true},
	}
}

// SetProxyOpen closes the proxy ports, or opens them again. Its caller and serve are as for Move.
func (s *Set) SetProxyOpen(open bool, serve func(*Listener)) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return nil
	}
	s.noProxy = !open
	s.listeners = slices.DeleteFunc(s.listeners, func(ln *Listener) bool {
		if ln.Proxy {
			ln.Close()
			ln.FD = -1 // an event for it may be on its way
		}
		return ln.Proxy
	})
	opened, _, err := s.listenAll(s.proxyPorts())
	s.listeners = append(s.listeners, opened...)
	for _, ln := range opened {
		serve(ln)
	}
	return err
}
