package replay

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"

	"clusternode/aof"
	"clusternode/config"
	"clusternode/internal/admin/backup"
	"clusternode/internal/admin/client"
	"clusternode/internal/admin/scratch"
	"clusternode/internal/netx"
	"clusternode/internal/redislog"
	"clusternode/internal/vfs"
	"clusternode/server"
	"clusternode/slots"
)

// databases is the number of databases that the files may use, besides those of tenants.
const databases = 32768

func validDB(db int) bool { return db >= 0 && db < databases || slots.TenantOf(db) != 0 }

// Loader implements backup.Loader.
type Loader struct {
	// BatchMemory is the size at which Replay divides a batch, if it can, when the job has no bound. 0 selects a default.
	BatchMemory int64
}

// Convert replays the AOF files that m lists in dir, and returns the name of an RDB file in work with the result. It also
// returns what it has skipped, as a starting node does.
func (Loader) Convert(ctx context.Context, dir string, m *aof.Manifest, work *scratch.FS) (out string, lost backup.Unconverted, err error) {
	home, own := work.MkdirTemp("replayed-")
	staged := newStagedFS(own, vfs.OS)
	size, err := staged.stageAOF(dir, m)
	if err != nil {
		return "", lost, err
	}
	// Nothing expires in import mode, so the result does not depend on how long the load takes.
	n, err := start(ctx, staged, "--appendonly", "yes", "--auto-aof-rewrite-percentage", "0", "--import-mode", "yes")
	if err != nil {
		return "", lost, err
	}
	defer n.close()
	report := n.log.report()
	if report.failure != "" {
		return "", lost, fmt.Errorf("a command failed, so the data would be incomplete: %s", report.failure)
	}
	if err := n.save(ctx); err != nil {
		return "", lost, err
	}
	if report.truncated {
		lost.TornBytes = size - report.validBytes
	}
	lost.Indexes = report.indexes
	return home + dumpPath, lost, nil
}

// Digest returns a text that is equal for RDB files with the same keys and values.
func (Loader) Digest(ctx context.Context, files vfs.FS, name string) (string, error) {
	own, err := scratch.New()
	if err != nil {
		return "", err
	}
	defer own.Close()
	staged := newStagedFS(own, files)
	if err := staged.link(name, dumpPath); err != nil {
		return "", err
	}
	n, err := start(ctx, staged, "--enable-debug-command", "yes")
	if err != nil {
		return "", err
	}
	defer n.close()
	return n.do(ctx, "DEBUG DIGEST")
}

// StartEmpty runs a private server without keys until stop is called, and connects to it.
func StartEmpty(ctx context.Context, directives ...string) (c *client.Conn, stop func(), err error) {
	files, err := scratch.New()
	if err != nil {
		return nil, nil, err
	}
	n, err := start(ctx, files, directives...)
	if err != nil {
		files.Close()
		return nil, nil, err
	}
	stop = func() {
		n.close()
		files.Close()
	}
	return &client.Conn{Addr: "the private server", Socket: n.conn, In: bufio.NewReader(n.conn)}, stop, nil
}

// node is a private server.
type node struct {
	server *server.Server
	conn   net.Conn
	log    loadLog
}

// maxSocketParent leaves room for the rest of a socket's path, which has at most 104 bytes on macOS.
const maxSocketParent = 70

// start returns a server that has loaded the files in the root of files.
func start(ctx context.Context, files vfs.FS, directives ...string) (*node, error) {
	parent := os.TempDir()
	if len(parent) > maxSocketParent || !filepath.IsAbs(parent) {
		parent = "/tmp"
	}
	private, err := os.MkdirTemp(parent, "clusternode-")
	if err != nil {
		return nil, err
	}
	// The socket and the lock files are not needed after the load, and a killed process could not remove them later.
	defer os.RemoveAll(private)
	n := new(node)
	err = n.launch(private, files, directives)
	if err == nil {
		select {
		case <-n.server.Loaded():
			return n, nil
		case <-n.server.Done():
			err = fmt.Errorf("the load failed: %w", n.server.Err())
		case <-ctx.Done():
			err = errors.New("interrupted")
		}
	}
	n.close()
	return nil, err
}

// launch starts the server in the directory private, and connects to it.
func (n *node) launch(private string, files vfs.FS, directives []string) (err error) {
	socket := filepath.Join(private, "socket")
	cfg := config.New()
	directives = append(directives, "--dir", private, "--port", "0", "--unixsocket", socket, "--save", "", "--maxclients", "16",
		"--databases", strconv.Itoa(databases), "--proto-max-bulk-len", "1024gb")
	if _, err := cfg.Load(directives, nil); err != nil {
		return err
	}
	files = mountedFS{files, cfg.String("dir")}
	log := redislog.New(redislog.Options{Level: redislog.Warning, Out: &n.log})
	if n.server, err = server.New(server.Options{Config: cfg, Log: log, FS: files, Goroutines: true, TenantData: true}); err != nil {
		return err
	}
	n.conn, err = net.Dial("unix", socket) // before a failed load can close the listener
	n.server.Start()
	return err
}

func (n *node) close() {
	if n.conn != nil {
		n.conn.Close()
	}
	if n.server != nil {
		n.server.Close()
	}
}

// save writes the server's data to dumpPath.
func (n *node) save(ctx context.Context) error {
	if _, err := n.do(ctx, "SAVE"); err != nil {
		return fmt.Errorf("cannot write a temporary RDB file: %w (%s). Set TMPDIR to a directory with enough space", err, n.log.report().last)
	}
	return nil
}

// do runs an inline command that has a one-line reply.
func (n *node) do(ctx context.Context, command string) (string, error) {
	reply, err := netx.NewConn(n.conn).Exchange(ctx, []byte(command+"\r\n"))
	if err == nil && reply.IsError() {
		err = errors.New(reply.Str)
	}
	return reply.Str, err
}
