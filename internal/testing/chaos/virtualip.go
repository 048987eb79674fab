package chaos

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"

	"clusternode/internal/testing/testserver"
)

// reconfigScript is the client-reconfig-script of one host. Its sixth argument is the address of the new primary. That host takes the
// virtual IP and points the router's route at itself, and the others release it. Process 1 is the test, which runs on the router.
const reconfigScript = `#!/bin/sh
set -e
own=%s virtual=%s/32
if [ "$6" = "$own" ]; then
	ip address replace "$virtual" dev lo
	nsenter --net=/proc/1/ns/net ip route replace "$virtual" via "$own"
else
	ip address flush dev lo to "$virtual"
fi
echo "$@" >"$0.new"
mv "$0.new" "$0.arguments"
`

const reconfigScriptName = "reconfig.sh"

// virtualIP is the address at which clients reach the primary if the plan has VirtualIP.
func (d *Deployment) virtualIP() string { return d.Hosts[0].neighbor(100) }

// installScript writes the host's script into dir, runs it once for the first primary, and returns its path.
func (d *Deployment) installScript(h, primary *Host, dir string) string {
	d.c.t.Helper()
	path := filepath.Join(dir, reconfigScriptName)
	d.c.must(testserver.WriteScript(path, fmt.Sprintf(reconfigScript, h.addr, d.virtualIP())))
	port := strconv.Itoa(nodePort)
	d.c.must(tool("", append(h.inside(), path, primaryName, "setup", "start", primary.addr, port, primary.addr, port)...))
	return path
}

// scriptArguments returns the arguments of the last completed run of the sentinel's script.
func (s *Sentinel) scriptArguments() string {
	s.c.t.Helper()
	line, err := os.ReadFile(filepath.Join(s.Dir, reconfigScriptName+".arguments"))
	s.c.must(err)
	return string(line)
}
