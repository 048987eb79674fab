package setup

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/admin/profile"
	"clusternode/internal/netx/certgen"
)

// Options describe a new cluster, or nodes to add to one.
type Options struct {
	Dir   string
	Nodes []Node   // if they have regions, that of the first is the active one
	Names []string // further host names and addresses for the certificates

	// For a directory that exists, these must be unset or agree with its template.
	Cache            bool
	Compress         bool // value-compression
	Archive          string
	Shards, Replicas *int
	Directives       []string // lines that replace or add to the recommended ones
}

// Result says what Write or Renew has done.
type Result struct {
	Founded  bool   // the directory was new
	Written  []Node // the nodes with a new folder or certificate
	Kept     []Node // those whose folder existed, and is unchanged
	Rebuilt  []Node // those that are not running, and whose folder was brought up to date
	Expires  time.Time
	Warnings []string

	// FirstRegion is set if an existing cluster gets regions. Its running nodes must be given that one.
	FirstRegion string
	NewRegions  []string // the standby regions that an existing cluster did not have

	dir      string
	template lines
}

// Conf returns the path of a node's configuration file.
func (r *Result) Conf(n Node) string { return filepath.Join(r.Folder(n), confFile) }

// Folder returns the path of a node's folder.
func (r *Result) Folder(n Node) string { return filepath.Join(r.dir, n.Name()) }

// Certificate returns the path of a node's certificate.
func (r *Result) Certificate(n Node) string { return filepath.Join(r.Folder(n), nodeCertFile) }

// Profile returns the path of the profile.
func (r *Result) Profile() string { return filepath.Join(r.dir, profileFile) }

// MetricsToken returns the path of the token for Prometheus.
func (r *Result) MetricsToken() string { return filepath.Join(r.dir, tokenFile) }

// Authority returns the path of the CA's certificate.
func (r *Result) Authority() string { return filepath.Join(r.dir, caCertFile) }

// Directive returns the value that all nodes have for a directive, or "" if their files do not set it.
func (r *Result) Directive(name string) string { return r.template.value(name) }

// Port returns a node's value of a directive such as dashboard-port.
func (r *Result) Port(n Node, directive string) int { return n.port(directive, r.template) }

// Write creates the directory of a new cluster. If it exists, Write adds the nodes that have no folder there.
func Write(ctx context.Context, o Options) (*Result, error) {
	chosen, err := o.chosen()
	if err != nil {
		return nil, err
	}
	if err := checkRegionNames(o.Nodes); err != nil {
		return nil, err
	}
	begun := slices.ContainsFunc([]string{caKeyFile, caCertFile, templateFile, profileFile}, func(name string) bool { return exists(filepath.Join(o.Dir, name)) })
	w := &writer{dir: o.Dir}
	r := &Result{dir: o.Dir, Founded: !begun}
	if begun {
		err = o.add(ctx, chosen, w, r)
	} else {
		err = o.found(chosen, w, r)
	}
	if err == nil && len(r.Written) > 0 {
		err = errors.Join(w.giveToOwner(r.Written), syncDir(o.Dir))
	}
	if err != nil {
		w.undo()
		return nil, err
	}
	return r, nil
}

func (o *Options) found(chosen lines, w *writer, r *Result) (err error) {
	r.template, err = o.newTemplate(chosen)
	if err != nil {
		return err
	}
	if err := r.check(o.Nodes); err != nil {
		return err
	}
	if err := r.checkStandbyRegions(o.Nodes); err != nil {
		return err
	}
	for _, n := range o.Nodes {
		if folder := r.Folder(n); exists(folder) && !isEmptyDir(folder) {
			return fmt.Errorf("%s has files, but %s lacks %s and the other files of a cluster. Restore those from a backup, or choose an empty directory for a new cluster. "+
				"An existing node starts without them", folder, o.Dir, caKeyFile)
		}
	}
	ca, err := newAuthority()
	if err != nil {
		return err
	}
	caKey, err := ca.KeyPEM()
	if err != nil {
		return err
	}
	conf := nodeConf{template: r.template, autopilot: "once", nodes: o.Nodes,
		secrets: secrets{rand.Text(), r.template.value("cluster-secret")}, token: []byte(rand.Text() + "\n")}
	access := profile.Profile{Password: conf.secrets.password, TLS: true, CACert: caCertFile}
	for _, n := range o.Nodes {
		access.Nodes = append(access.Nodes, n.Addr())
	}
	if err := os.MkdirAll(o.Dir, 0o700); err != nil {
		return err
	}
	const header = "# clusternode init copies these directives into the file of each node that it adds.\n"
	for _, f := range []file{
		{caKeyFile, caKey, private}, {caCertFile, ca.PEM, public}, {tokenFile, conf.token, private},
		{templateFile, []byte(header + r.template.text()), private},
	} {
		if err := w.file(f); err != nil {
			return err
		}
	}
	if err := r.writeNodes(w, o.Nodes, conf, ca, o.Names); err != nil {
		return err
	}
	// The profile comes last, so that the directory of an interrupted run does not pass for a cluster.
	return w.file(file{profileFile, []byte(access.Text()), private})
}

func (o *Options) add(ctx context.Context, chosen lines, w *writer, r *Result) error {
	access, members, err := r.open()
	if err != nil {
		return err
	}
	if err := r.checkAgreement(chosen); err != nil {
		return err
	}
	var added []Node
	for _, n := range o.Nodes {
		if exists(r.Folder(n)) && !isEmptyDir(r.Folder(n)) {
			r.Kept = append(r.Kept, n)
		} else {
			added = append(added, n)
		}
	}
	if err := r.checkKept(o.Names); err != nil {
		return err
	}
	switch err := r.planRegions(o.Nodes, added, members); {
	case err != nil:
		return err
	case len(added) == 0 && r.FirstRegion != "":
		return errNoNewNode
	case len(added) == 0 && !slices.ContainsFunc(r.Kept, r.unused):
		return nil
	}
	if err := errors.Join(checkNodes(added, r.template), r.check(union(members, added))); err != nil {
		return err
	}
	r.warnOfRegions(added, r.NewRegions)
	r.warnOfOldCertificates(members)
	ca, err := r.loadAuthority()
	if err != nil {
		return err
	}
	conf := nodeConf{template: r.template, autopilot: "join"}
	conf.token, err = os.ReadFile(r.MetricsToken())
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	conf.secrets, conf.roster, err = askCluster(ctx, r.Profile(), access, ca)
	switch {
	case err != nil:
		return err
	case conf.roster == nil && len(added) == 0:
		r.Warnings = []string{"No member of the cluster answered, so no folder was brought up to date."}
		return nil
	case conf.roster == nil:
		if conf.secrets, err = r.storedSecrets(access, members); err != nil {
			return err
		}
	}
	return r.extend(w, o, conf, ca, members, added)
}

// extend writes the folders of the added and the rebuilt nodes, and then lists them in the profile.
func (r *Result) extend(w *writer, o *Options, conf nodeConf, ca *certgen.CA, members, added []Node) error {
	isRebuilt := func(n Node) bool { return conf.roster != nil && r.unused(n) && !conf.roster.runs(n) }
	rebuilt := slices.DeleteFunc(slices.Clone(r.Kept), func(n Node) bool { return !isRebuilt(n) })
	r.Kept = slices.DeleteFunc(r.Kept, isRebuilt)
	conf.nodes = union(members, slices.Concat(added, rebuilt))
	if err := r.writeNodes(w, added, conf, ca, slices.Concat(r.sharedNames(members), o.Names)); err != nil {
		return err
	}
	for _, n := range rebuilt {
		if err := r.refresh(n, conf); err != nil {
			return err
		}
	}
	if err := r.recordFirstRegion(); err != nil {
		return err
	}
	_, err := profile.EditNodes(r.Profile(), func(listed []string) []string {
		if conf.roster != nil {
			listed = conf.roster.follow(r.dir, listed)
		}
		for _, n := range slices.Concat(added, rebuilt) {
			isNode := func(address string) bool { m, _ := ParseNode(address); return m.Addr() == n.Addr() }
			if !slices.ContainsFunc(listed, isNode) {
				listed = append(slices.Clip(listed), n.Addr())
			}
		}
		return listed
	})
	return err
}

// union appends the nodes whose addresses are new.
func union(nodes, more []Node) []Node {
	for _, n := range more {
		if !slices.ContainsFunc(nodes, func(m Node) bool { return m.Addr() == n.Addr() }) {
			nodes = append(slices.Clip(nodes), n)
		}
	}
	return nodes
}

// open reads the template and the profile of an existing directory.
func (r *Result) open() (access profile.Profile, members []Node, err error) {
	for _, name := range []string{caCertFile, templateFile, profileFile} {
		if !exists(filepath.Join(r.dir, name)) {
			return access, nil, fmt.Errorf("%s is missing. Put it back, or choose an empty directory for a new cluster", filepath.Join(r.dir, name))
		}
	}
	template, err := readLines(filepath.Join(r.dir, templateFile))
	if err != nil {
		return access, nil, fmt.Errorf("cannot read %s: %w", templateFile, err)
	}
	r.template = slices.DeleteFunc(template, func(line string) bool { return line == "" || line[0] == '#' })
	access, err = profile.Read(r.Profile())
	if err != nil {
		return access, nil, err
	}
	for _, address := range access.Nodes {
		n, err := ParseNode(address)
		if err != nil {
			return access, nil, fmt.Errorf("%s: %w", r.Profile(), err)
		}
		if !slices.Contains(members, n) {
			members = append(members, n)
		}
	}
	return access, members, nil
}

// checkAgreement refuses options that the nodes of an existing cluster do not have.
func (r *Result) checkAgreement(chosen lines) error {
	for _, wanted := range chosen {
		name, args := split(wanted)
		agrees := func(line string) bool {
			hasName, hasArgs := split(line)
			return hasName == name && slices.Equal(hasArgs, args)
		}
		if slices.ContainsFunc(r.template, agrees) {
			continue
		}
		if name == "cluster-shards" || name == "cluster-replicas" {
			return errors.New("--shards and --replicas are only for a new cluster. Add the nodes without them, and then run clusternode cluster scale")
		}
		return fmt.Errorf("the cluster in %s was set up with another value of %s. Change it on the running nodes and in %s, or choose an empty directory for a new cluster",
			r.dir, name, filepath.Join(r.dir, templateFile))
	}
	return nil
}

// checkKept refuses options that would have no effect on the nodes that exist.
func (r *Result) checkKept(names []string) error {
	for _, n := range r.Kept {
		for _, name := range names {
			if !r.certifies(n, name) {
				return fmt.Errorf("the certificate of %s lacks the name %s. To add it, use --renew with --san", n.Addr(), name)
			}
		}
		conf, err := os.ReadFile(r.Conf(n))
		if err != nil {
			return fmt.Errorf("%w. Move %s away to write it again", err, r.Folder(n))
		}
		if n.Zone != "" && lines(strings.Split(string(conf), "\n")).value("availability-zone") != n.Zone {
			return fmt.Errorf("%s exists with another zone. Change availability-zone in its file", n.Addr())
		}
	}
	return nil
}

// check validates the template for all nodes of the cluster.
func (r *Result) check(nodes []Node) (err error) {
	r.Warnings, err = r.template.check()
	if err != nil {
		return err
	}
	if err := checkNodes(nodes, r.template); err != nil {
		return err
	}
	crowd := mostPerMachine(nodes)
	if dir := r.template.value("dir"); dir != "" && crowd > 1 && !strings.HasPrefix(dir, "{config-dir}") {
		return errors.New("nodes that share a host cannot have the same dir")
	}
	for _, n := range nodes {
		if n.Zone != "" && r.template.has("availability-zone") {
			return errors.New("--zone cannot be combined with an availability-zone for all nodes")
		}
		if _, err := (lines{"cluster-enabled yes", line("availability-zone", n.Zone)}).check(); err != nil {
			return err
		}
	}
	share, isShare := strings.CutSuffix(r.template.value("maxmemory"), "%")
	percent, _ := strconv.ParseFloat(share, 64) // check has accepted it
	if total, safe := percent*float64(crowd), r.template.machinePercent(); isShare && total > safe+0.01 {
		r.Warnings = append(r.Warnings, fmt.Sprintf("With maxmemory %s%%, the nodes of one host may take %.0f%% of its memory, but only %.0f%% is safe. Lower maxmemory in all files.",
			share, total, safe))
	}
	return nil
}

func (r *Result) writeNodes(w *writer, nodes []Node, conf nodeConf, ca *certgen.CA, names []string) error {
	for _, n := range nodes {
		request, err := certificateFor(n, names, ca)
		if err != nil {
			return err
		}
		pair, err := ca.Issue(request)
		if err != nil {
			return err
		}
		files := []file{
			{confFile, []byte(conf.text(n)), private}, {nodeKeyFile, pair.KeyPEM, private},
			{nodeCertFile, pair.CertPEM, public}, {caCertFile, ca.PEM, public},
		}
		if conf.token != nil {
			files = append(files, file{tokenFile, conf.token, private})
		}
		if err := w.folder(n.Name(), files); err != nil {
			return err
		}
		r.Written, r.Expires = append(r.Written, n), request.NotAfter
	}
	return nil
}

// appendTo adds lines to a text file.
func appendTo(path, text string) error {
	old, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if slices.Contains(old, 0) {
		return fmt.Errorf("cannot add to %s, because it is not UTF-8. Save it as UTF-8", path)
	}
	if !strings.HasSuffix(string(old), "\n") {
		text = "\n" + text
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	return finish(f, []byte(text))
}
