package replay

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strconv"

	"clusternode/aof"
	"clusternode/config"
	"clusternode/internal/redislog"
	"clusternode/resp"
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

// Convert replays the AOF files that m lists in dir, and writes the result to the RDB file out, which must be in an empty
// directory. It returns the size of an incomplete write at the end of the AOF, which it skips as a starting node does.
func (Loader) Convert(ctx context.Context, dir string, m *aof.Manifest, out string) (torn int64, err error) {
	work := filepath.Dir(out)
	staged := filepath.Join(work, "appendonlydir")
	defer os.RemoveAll(staged)
	size, err := stage(dir, m, staged)
	if err != nil {
		return 0, err
	}
	n, err := start(ctx, "--dir", work, "--dbfilename", filepath.Base(out), "--appendonly", "yes", "--auto-aof-rewrite-percentage", "0")
	if err != nil {
		return 0, err
	}
	defer n.close()
	report := n.log.report()
	if report.failure != "" {
		return 0, fmt.Errorf("a command failed, so the data would be incomplete: %s", report.failure)
	}
	if err := n.save(ctx, out); err != nil {
		return 0, err
	}
	if report.truncated {
		torn = size - report.validBytes
	}
	return torn, nil
}

// Digest returns a text that is equal for RDB files with the same keys and values.
func (Loader) Digest(ctx context.Context, file string) (string, error) {
	work, err := os.MkdirTemp("", "clusternode-digest-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(work)
	if err := link(file, filepath.Join(work, "dump.rdb")); err != nil {
		return "", err
	}
	n, err := start(ctx, "--dir", work, "--enable-debug-command", "yes")
	if err != nil {
		return "", err
	}
	defer n.close()
	return n.do(ctx, "DEBUG DIGEST")
}

// stage builds an AOF directory, and returns the size of its last file. The server truncates that file and appends to it,
// so it is a copy. The others are links.
func stage(from string, m *aof.Manifest, to string) (size int64, err error) {
	files := m.Files()
	if len(files) == 0 {
		return 0, errors.New("the manifest lists no data files")
	}
	if err := os.Mkdir(to, 0o700); err != nil {
		return 0, err
	}
	listed := *m
	listed.History = nil
	if err := os.WriteFile(filepath.Join(to, aof.ManifestName("appendonly.aof")), listed.Text(), 0o600); err != nil {
		return 0, err
	}
	for _, f := range files[:len(files)-1] {
		if err := link(filepath.Join(from, f.Name), filepath.Join(to, f.Name)); err != nil {
			return 0, err
		}
	}
	last := files[len(files)-1].Name
	return copyFile(filepath.Join(from, last), filepath.Join(to, last))
}

func link(from, to string) error {
	from, err := filepath.Abs(from)
	if err != nil {
		return err
	}
	if _, err := os.Stat(from); err != nil {
		return err
	}
	return os.Symlink(from, to)
}

func copyFile(from, to string) (int64, error) {
	in, err := os.Open(from)
	if err != nil {
		return 0, err
	}
	defer in.Close()
	// O_EXCL keeps a manifest that lists a file twice from writing through its link.
	out, err := os.OpenFile(to, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return 0, err
	}
	size, err := io.Copy(out, in)
	return size, errors.Join(err, out.Close())
}

// node is a private server.
type node struct {
	server *server.Server
	socket string
	log    loadLog
}

// maxSocketParent leaves room for the rest of a socket's path, which has at most 104 bytes on macOS.
const maxSocketParent = 70

// start returns a server that has loaded its files.
func start(ctx context.Context, directives ...string) (_ *node, err error) {
	parent := os.TempDir()
	if len(parent) > maxSocketParent || !filepath.IsAbs(parent) {
		parent = "/tmp"
	}
	private, err := os.MkdirTemp(parent, "clusternode-")
	if err != nil {
		return nil, err
	}
	n := &node{socket: filepath.Join(private, "socket")}
	defer func() {
		if err != nil {
			n.close()
		}
	}()
	cfg := config.New()
	directives = append(directives, "--port", "0", "--unixsocket", n.socket, "--save", "", "--maxclients", "16",
		"--databases", strconv.Itoa(databases), "--proto-max-bulk-len", "1024gb")
	if _, err := cfg.Load(directives, nil); err != nil {
		return nil, err
	}
	log := redislog.New(redislog.Options{Level: redislog.Warning, Out: &n.log})
	if n.server, err = server.New(server.Options{Config: cfg, Log: log, Goroutines: true, TenantData: true}); err != nil {
		return nil, err
	}
	n.server.Start()
	select {
	case <-n.server.Loaded():
		return n, nil
	case <-n.server.Done():
		return nil, fmt.Errorf("the load failed: %w", n.server.Err())
	case <-ctx.Done():
		return nil, errors.New("interrupted")
	}
}

func (n *node) close() {
	if n.server != nil {
		n.server.Close()
	}
	os.RemoveAll(filepath.Dir(n.socket))
}

// save writes the server's RDB file, whose path is out.
func (n *node) save(ctx context.Context, out string) error {
	if _, err := n.do(ctx, "SAVE"); err != nil {
		return fmt.Errorf("cannot write %s: %w (%s). Set TMPDIR to a directory with enough space", out, err, n.log.report().last)
	}
	return nil
}

// do runs an inline command that has a one-line reply.
func (n *node) do(ctx context.Context, command string) (string, error) {
	c, err := net.Dial("unix", n.socket)
	if err != nil {
		return "", err
	}
	defer c.Close()
	defer context.AfterFunc(ctx, func() { c.Close() })()
	if _, err := io.WriteString(c, command+"\r\n"); err != nil {
		return "", err
	}
	reply, err := resp.ReadValue(bufio.NewReader(c), resp.DefaultReplyLimits)
	if err == nil && reply.IsError() {
		err = errors.New(reply.Str)
	}
	return reply.Str, err
}
