package health

import "clusternode/internal/storage/compression"

func judgeCompression(l *findings, s compression.Status) {
	const enable = "CONFIG SET value-compression yes"
	switch problem := s.Problem(); {
	case problem == "":
	case s.Without != "":
		l.add(CompressionUneven, "", "%s. Upgrade that replica if necessary, and set value-compression yes on it.",
			problem)
	default:
		l.add(CompressionUneven, enable, "%s. Values become plain when they are written and at a restart. "+
			"Raise maxmemory, delete keys, or run:", problem)
	}
}
