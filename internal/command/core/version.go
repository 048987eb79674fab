package core

// RedisVersion is the version of Redis whose behaviour this node has, as HELLO
// and INFO report it: the last one under a BSD licence.
const RedisVersion = "7.2.4"

// ReportedVersion returns the Redis version that clients see.
func (s *Settings) ReportedVersion() string {
	if v := s.Version.Load(); v != nil {
		return *v
	}
	return RedisVersion
}
