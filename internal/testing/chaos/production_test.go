//go:build oracle

package chaos

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	adminclient "clusternode/internal/admin/client"
	"clusternode/internal/admin/profile"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

// setUp follows the page from empty hosts to the tenant's URL, which it returns.
func (s *site) setUp(options string) *url.URL {
	printed := s.must(s.block("Write the files", 0) + " " + options)
	require.Contains(s, printed, "ssh root@"+s.hosts[0]+" systemctl enable --now clusternode@"+s.hosts[0]+"-6379")
	s.must(s.block("Start the nodes", 0))
	link, err := url.Parse(regexp.MustCompile(`rediss://\S+`).FindString(s.must(s.block("Get a URL", 0))))
	require.NoError(s, err)
	s.env = append(s.env, "CLUSTERNODE_PROFILE="+s.dir+"/prod/profile", "URL="+link.String())
	require.Contains(s, s.must(s.block("Get a URL", 1)), "OK")
	require.Contains(s, s.hosts, link.Hostname(), "the certificate must have the URL's host")
	s.awaitHealthy()
	return link
}

// awaitHealthy waits until check warns of nothing.
func (s *site) awaitHealthy() {
	s.Helper()
	require.NoError(s, poll.Every(250*time.Millisecond, poll.Limit).Wait(func() error {
		output, err := s.shell("clusternode cluster check")
		if err == nil && (strings.Contains(output, "WARNING") || !strings.Contains(output, "autopilot is idle")) {
			err = errors.New(output)
		}
		return err
	}))
}

// strictTLS verifies the name of the server, as applications do, and has no client certificate.
func (s *site) strictTLS(name string) *tls.Config {
	roots := x509.NewCertPool()
	require.True(s, roots.AppendCertsFromPEM([]byte(s.read("prod/ca.crt"))))
	return &tls.Config{RootCAs: roots, ServerName: name}
}

func (s *site) dial(host, port, user, password string) *adminclient.Conn {
	c, err := adminclient.Dial(s.Context(), s.addrs[host]+":"+port, adminclient.Credentials{User: user, Password: password, TLS: s.strictTLS(host)})
	require.NoError(s, err)
	s.Cleanup(c.Close)
	return c
}

func (s *site) application(host string, link *url.URL) *adminclient.Conn {
	password, _ := link.User.Password()
	return s.dial(host, link.Port(), link.User.Username(), password)
}

func (s *site) password() string {
	p, err := profile.Read(s.dir + "/prod/profile")
	require.NoError(s, err)
	return p.Password
}

func (s *site) admin(host string) *adminclient.Conn { return s.dial(host, "6379", "", s.password()) }

func (s *site) do(c *adminclient.Conn, command ...string) string {
	s.Helper()
	reply, err := c.Do(command...)
	require.NoError(s, err, command)
	return reply.String()
}

// TestProductionPage runs docs/start/production.md on six hosts, and then a failover, a renewal, a restore and an added node.
func TestProductionPage(t *testing.T) {
	testrun.Tier3(t)
	t.Parallel()
	s := newSite(t, 7, "")
	archive := "file://" + s.dir + "/archive"
	link := s.setUp("--archive " + archive + " --san redis.test")
	for _, host := range s.hosts[:6] {
		written := s.read("prod/" + host + "-6379/clusternode.conf")
		require.Equal(t, strings.Replace(written, "cluster-autopilot once", "cluster-autopilot join", 1), s.read(s.folder(host)+"clusternode.conf"))
		s.must("ssh root@" + host + " clusternode health")
	}
	s.openDashboard()

	app, written := s.failOverUnderWrites(link)
	s.renew()

	beforeFlush := time.Now()
	s.do(app, "FLUSHALL")
	s.replace = append(s.replace, "s3://BUCKET/PREFIX", archive, "'10m ago'", beforeFlush.Format(time.RFC3339Nano))
	require.NoError(t, poll.Every(250*time.Millisecond, poll.Limit).Wait(func() error {
		output, err := s.shell("clusternode cluster archive " + archive + " flushes --tenant jobs")
		if err == nil && !strings.Contains(output, "FLUSHDB") {
			err = errors.New(output)
		}
		return err
	}))
	s.must(s.block("Back up and restore", 0))
	s.requireWrites(app, written)
	restored := time.Now()

	s.addNodeAfterRotation()
	s.awaitArchived(restored)
	lineage := regexp.MustCompile(`Lineage (\w+)`).FindStringSubmatch(s.must("clusternode cluster archive " + archive + " list"))[1]
	s.loseAllData()
	s.must("clusternode cluster restore --from " + archive + " --lineage " + lineage)
	s.requireWrites(s.application(s.hosts[0], link), written)
}

func (s *site) openDashboard() {
	host := s.hosts[0]
	request, err := http.NewRequestWithContext(s.Context(), http.MethodGet, "https://"+host+":9379/api/v1/state", nil)
	require.NoError(s, err)
	request.SetBasicAuth("default", s.password())
	response, err := (&http.Transport{TLSClientConfig: s.strictTLS(host), DisableKeepAlives: true}).RoundTrip(request)
	require.NoError(s, err)
	defer response.Body.Close()
	require.Equal(s, http.StatusOK, response.StatusCode)
}

// failOverUnderWrites kills the primary of the tenant, and returns a connection and the numbers of the acknowledged writes.
func (s *site) failOverUnderWrites(link *url.URL) (app *adminclient.Conn, acknowledged []int) {
	list, err := s.admin(s.hosts[0]).Do("CLUSTER", "TENANT", "LIST")
	require.NoError(s, err)
	slot, err := strconv.Atoi(adminclient.FieldOf(list.Elems[0], "slot"))
	require.NoError(s, err)
	var primary, other string
	for _, host := range s.hosts[:6] {
		if _, err := s.admin(host).Do("GET", keyInSlot(slots.Slot(slot))); err == nil {
			primary = host
		} else {
			other = host
		}
	}
	app = s.application(other, link)
	s.do(app, "FT.CREATE", "numbers", "PREFIX", "1", "n:", "SCHEMA", "n", "NUMERIC")

	const before, after = 100, 100
	next := 0
	write := func(until int) error {
		for len(acknowledged) < until {
			next++
			if _, err := app.Do("HSET", fmt.Sprint("n:", next), "n", strconv.Itoa(next)); err != nil {
				return err
			}
			acknowledged = append(acknowledged, next)
		}
		return nil
	}
	require.NoError(s, write(before))
	s.kill(primary)
	require.NoError(s, poll.Every(100*time.Millisecond, poll.Limit).Wait(func() error {
		app = s.application(other, link) // The proxy closes a connection whose write has an unknown outcome.
		return write(before + after)
	}))
	s.requireWrites(app, acknowledged)
	s.start(primary)
	s.awaitHealthy()
	return app, acknowledged
}

func keyInSlot(slot slots.Slot) string {
	for i := 0; ; i++ {
		if key := strconv.Itoa(i); slots.Of([]byte(key)) == slot {
			return key
		}
	}
}

func (s *site) requireWrites(app *adminclient.Conn, numbers []int) {
	s.Helper()
	for _, n := range numbers {
		value, err := app.Text("HGET", fmt.Sprint("n:", n), "n")
		require.NoError(s, err)
		require.Equal(s, strconv.Itoa(n), value)
	}
	last := strconv.Itoa(numbers[len(numbers)-1])
	require.Contains(s, s.do(app, "FT.SEARCH", "numbers", "@n:["+last+" "+last+"]", "NOCONTENT"), "n:"+last)
}

// serial identifies the certificate that a host serves for the name of the load balancer.
func (s *site) serial(host string) string {
	c, err := tls.Dial("tcp", s.addrs[host]+":7379", s.strictTLS("redis.test"))
	require.NoError(s, err)
	defer c.Close()
	return c.ConnectionState().PeerCertificates[0].SerialNumber.String()
}

func (s *site) renew() {
	old := map[string]string{}
	for _, host := range s.hosts[:6] {
		old[host] = s.serial(host)
	}
	open := s.admin(s.hosts[0])
	s.must(s.block("Renew the certificates", 0))
	for host, serial := range old {
		require.NoError(s, poll.Every(250*time.Millisecond, poll.Limit).Wait(func() error {
			if s.serial(host) == serial {
				return errors.New(host + " serves its old certificate")
			}
			return nil
		}))
	}
	s.do(open, "PING")
	s.awaitHealthy()
}

func (s *site) addNodeAfterRotation() {
	old := s.password()
	for _, secret := range []string{"password", "secret"} {
		s.must(fmt.Sprintf("echo another-%s-8f3a61c0d2 >new; clusternode cluster rotate-%[1]s --new-file new; clusternode cluster rotate-%[1]s --new-file new --finish", secret))
	}
	require.NotEqual(s, old, s.password())
	require.NotContains(s, s.must(s.block("Add or replace a node", 0)), "Warning")
	added := s.admin(s.hosts[6])
	require.NoError(s, poll.Every(100*time.Millisecond, poll.Limit).Wait(func() error {
		if info := s.do(added, "CLUSTER", "INFO"); !strings.Contains(info, "cluster_known_nodes:7") {
			return errors.New(info)
		}
		return nil
	}))
	s.serial(s.hosts[6])
	s.awaitHealthy()
}

// awaitArchived waits until the archive has the writes of all shards up to a time.
func (s *site) awaitArchived(at time.Time) {
	for _, host := range s.hosts {
		c := s.admin(host)
		require.NoError(s, poll.Every(100*time.Millisecond, poll.Limit).Wait(func() error {
			info, err := c.Text("INFO", "replication", "archive")
			require.NoError(s, err)
			hasShard := strings.Contains(info, "role:master") && strings.Contains(info, "slave0:")
			if hasShard && adminclient.InfoNumber(info, "archive_restore_point_ms") <= at.UnixMilli() {
				return errors.New(info)
			}
			return nil
		}))
	}
}

// loseAllData empties the data directories. The nodes found a second cluster only when they are told to.
func (s *site) loseAllData() {
	for _, host := range s.hosts {
		s.kill(host)
	}
	for _, host := range s.hosts {
		data := filepath.Join(s.dir, s.folder(host), "data")
		require.NoError(s, errors.Join(os.RemoveAll(data), os.Mkdir(data, 0o700)))
		s.start(host)
	}
	require.NoError(s, poll.Every(250*time.Millisecond, poll.Limit).Wait(func() error {
		if info := s.do(s.admin(s.hosts[0]), "CLUSTER", "INFO"); !strings.Contains(info, "cluster_known_nodes:7") {
			return errors.New(info)
		}
		return nil
	}))
	const section = "Recover from the loss of all nodes"
	advice, _ := s.shell("clusternode cluster check")
	require.Contains(s, strings.Join(strings.Fields(advice), " "), section)
	s.must(s.block(section, 0))
	s.awaitHealthy()
}

// TestProductionPageWithNames sets up a cache on hosts with names. Redirections must match the certificates.
func TestProductionPageWithNames(t *testing.T) {
	testrun.Tier3(t)
	t.Parallel()
	s := newSite(t, 6, "cache.test")
	s.setUp("--cache")
	for _, host := range s.hosts {
		require.NotContains(t, s.do(s.admin(host), "CLUSTER", "NODES"), "127.0.")
	}
	var err error
	for i, c := 0, s.admin(s.hosts[0]); err == nil; i++ {
		_, err = c.Do("SET", strconv.Itoa(i), "x")
	}
	require.Regexp(t, `^MOVED \d+ db\d\.cache\.test:6379$`, adminclient.ErrorReply(err))

	requireFinding := func(want string) {
		output, err := s.shell("clusternode cluster check")
		require.Error(t, err)
		require.Contains(t, strings.Join(strings.Fields(output), " "), want)
	}
	moved, table := s.hosts[1], s.read("hosts")
	s.write("hosts", strings.Replace(table, s.addrs[moved], s.addrs[s.hosts[2]], 1))
	requireFinding("clients fail at its announced address " + moved + ":6379: it leads to the node")
	s.write("hosts", table+s.addrs[moved]+" other.test\n")
	s.do(s.admin(moved), "CONFIG", "SET", "cluster-announce-hostname", "other.test")
	poll.Contains(t, "other.test", func() string { return s.do(s.admin(s.hosts[0]), "CLUSTER", "NODES") })
	requireFinding("the certificate is not valid for other.test")
}

// With two replicas, a write needs two copies. A smaller size says how to lower that.
func TestProductionPageWithTwoReplicas(t *testing.T) {
	testrun.Tier3(t)
	t.Parallel()
	s := newSite(t, 6, "")
	s.setUp("--replicas 2")
	lowering := regexp.MustCompile(`CLUSTER CONFIG SET cluster-min-in-sync-replicas 0$`)
	refusal, err := s.shell("clusternode cluster scale --shards 6 --replicas 0")
	require.Error(t, err)
	require.Len(t, remediesIn(refusal, lowering), 1, refusal)
	warning := s.must("clusternode cluster scale --shards 3 --replicas 1 --dry-run")
	s.must(strings.Join(remediesIn(warning, lowering)[0], " "))
	require.NotContains(t, s.must("clusternode cluster scale --shards 3 --replicas 1"), "WARNING")
	s.awaitHealthy()
}
