package cli

import "clusternode/internal/admin/client"

// InfoNumber is a field that is a number, 0 if it is not there.
func InfoNumber(info, name string) int64 { return client.InfoNumber(info, name) }
