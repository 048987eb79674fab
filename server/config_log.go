package server

// LogConfigRewrite implements servercmd.RewriteLogger.
func (s *Server) LogConfigRewrite(err error) {
	if err != nil {
		s.log.Warning("CONFIG REWRITE failed: %v", err)
		return
	}
	s.log.Notice("CONFIG REWRITE executed with success.")
}
