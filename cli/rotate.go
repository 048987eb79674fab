package cli

import (
	"strings"

	"clusternode/internal/admin/rotate"
	"clusternode/internal/admin/topology"
	"clusternode/internal/command/errtext"
)

const rotationHelp = `

Every node must be reachable. Each step is saved in the nodes' files, and both
runs can be repeated after an interruption. See docs/security/rotation.md.`

var rotatePasswordSubcommand = subcommand{
	name: "rotate-password", args: "HOST:PORT", least: 1, most: 1,
	summary: "Change the default user's password without downtime",
	description: `Adds a password to the default user on every node. When all clients use it,
run the command again with --finish, which updates masterauth and requirepass
and removes all other passwords of that user. Both runs read the new password
from --new-file or from the environment variable CLUSTERNODE_NEW_PASSWORD.
--finish also writes it to the profile, if that logs in as the default user.` + rotationHelp,
	example: "clusternode cluster rotate-password 10.0.0.1:7000 --new-file new\n" +
		"clusternode cluster rotate-password 10.0.0.1:7000 --new-file new --finish",
	options: []string{"new-file", "finish", "no-save", "force", "yes"},
	means:   map[string][2]string{"force": {"", "with --finish, keep this password and remove a newer one"}},
	run: credential{
		name: "password", variable: "CLUSTERNODE_NEW_PASSWORD", prepare: rotate.Password,
		directives: "requirepass and user default (which may be in the aclfile)",
		question:   "Clients that lack the new password will be refused. Remove all other passwords of the default user?",
		next:       "Give it to all clients, and then run this command with --finish.",
	}.rotate,
}

var rotateSecretSubcommand = subcommand{
	name: "rotate-secret", args: "HOST:PORT", least: 1, most: 1,
	summary: "Change or introduce cluster-secret without downtime",
	description: `Makes every node accept a new cluster secret. Then run the command again with
--finish, which switches the cluster bus to it and removes the old one. Both
runs read the new secret from --new-file or from the environment variable
CLUSTERNODE_NEW_SECRET.` + rotationHelp,
	example: "clusternode cluster rotate-secret 10.0.0.1:7000 --new-file new\n" +
		"clusternode cluster rotate-secret 10.0.0.1:7000 --new-file new --finish",
	options: []string{"new-file", "finish", "no-save", "yes"},
	run: credential{
		name: "secret", variable: "CLUSTERNODE_NEW_SECRET", prepare: rotate.Secret,
		directives: "cluster-secret, cluster-secret-alternate and cluster-secret-optional",
		question:   "Nodes that start without the new secret will be refused. Remove the old one?",
		next:       "To switch to it, run this command with --finish.",
	}.rotate,
}

// rotateOptions are the options of both rotations.
type rotateOptions struct {
	file           string
	finish, noSave bool
}

// credential is what differs between the two rotations.
type credential struct {
	name, variable string
	prepare        func(*topology.Access, string, rotate.Options) (*rotate.Rotation, error)
	directives     string // whose old lines must not stay in a file
	question, next string
}

type rotateResult struct {
	Nodes    int      `json:"nodes"`
	Finished bool     `json:"finished"`
	ToSave   []string `json:"to_save,omitempty"`
}

func (c credential) rotate(s *session) (any, error) {
	o := rotate.Options{Finish: s.o.rotate.finish, NoSave: s.o.rotate.noSave, Force: s.o.force, Progress: func(text string) { s.out.sayf("%s", text) }}
	if o.Force && !o.Finish {
		return nil, topology.Usagef("--force needs --finish")
	}
	var err error
	if o.New, err = c.read(s); err != nil {
		return nil, err
	}
	r, err := c.prepare(&s.Access, s.args[0], o)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	if o.Finish {
		if o.NoSave {
			c.question = "The nodes' files must have the lines that the first run printed. " + c.question
		}
		if err := s.confirm(c.question); err != nil {
			return nil, err
		}
	}
	if o.Finish && c.name == "password" {
		changed, err := s.o.loaded.keepWorking(r, o.New)
		if err != nil {
			return nil, err
		}
		if changed {
			s.out.sayf("The profile %s now has the new password. Update its copies too.", s.o.profile)
		}
	}
	if err := r.Run(); err != nil {
		return nil, err
	}
	result := rotateResult{Nodes: r.Nodes(), Finished: o.Finish}
	if o.NoSave {
		result.ToSave = r.Lines
		s.out.warning("Nothing was saved. In every node's files, remove the lines for " + c.directives + ", and set these, with the real values:")
		for _, line := range r.Lines {
			s.out.verbatim(topology.CommandIndent + line)
		}
		s.out.sayf("If a node restarts before it has these lines, repeat this command.")
	}
	if nodes := errtext.Count(r.Nodes(), "node"); o.Finish {
		s.out.okf("The rotation has finished on %s.", nodes)
	} else {
		s.out.okf("The %s was added on %s. %s", c.name, nodes, c.next)
	}
	return result, nil
}

// read returns the new value. No option takes it directly, because the process list would show it.
func (c credential) read(s *session) (text string, err error) {
	switch file := s.o.rotate.file; {
	case !s.given("new-file"):
		if text = s.std.Getenv(c.variable); text == "" {
			return "", topology.Usagef("specify the new %s with --new-file or %s", c.name, c.variable)
		}
	case file == "-":
		if text, err = s.askHidden("New " + c.name); err != nil {
			return "", err
		}
	default:
		if text, err = rotate.ReadSecretFile(file); err != nil {
			return "", topology.Usagef("cannot read the file of --new-file: %v", err)
		}
	}
	text = strings.TrimRight(text, "\r\n")
	if warning := rotate.Warning(c.name, text); warning != "" {
		s.out.prompt("Warning: " + warning + "\n")
	}
	return text, nil
}
