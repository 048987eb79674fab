package cli

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/cmdhelp"
	"clusternode/internal/admin/topology"
	"clusternode/internal/encoding/safetext"
)

// Exit statuses.
const (
	exitOK       = 0
	exitProblems = 1 // problems were found, or it was not done
	exitUsage    = 2
)

// subcommand is one thing to do, in a file of its own.
type subcommand struct {
	name        string
	args        string
	summary     string
	description string // what it does, in some lines
	example     string
	options     []string             // beside those of everySubcommand
	means       map[string][2]string // argument and help of options that are something else here
	least       int                  // number of words after the subcommand
	most        int                  // -1 for any
	run         func(*session) (result any, err error)

	// The address of the cluster is the first word, unless one of these is set. least and most count it.
	addressLast bool
	split       splitter
	// fromProfile returns the arguments if the command line has no address, and any node of the profile would not do.
	fromProfile func(a *topology.Access, o *options, rest []string) ([]string, error)
	// withoutProfile means that the address is that of another server, which must not get the profile's password.
	withoutProfile bool
}

// option is one of the subcommand's, with the words that help has for it.
func (v *subcommand) option(name string) option {
	p := *findOption(name)
	if here, ok := v.means[name]; ok {
		p.arg, p.help = here[0], here[1]
	}
	return p
}

// subcommands in the order of help.
var subcommands = []*subcommand{
	&createSubcommand, &checkSubcommand, &infoSubcommand, &watchSubcommand, &eventsSubcommand, &memorySubcommand,
	&slowlogSubcommand, &reportSubcommand, &callSubcommand, &configureSubcommand, &tenantSubcommand, &addNodeSubcommand,
	&delNodeSubcommand, &reshardSubcommand, &rebalanceSubcommand, &fixSubcommand, &assessSubcommand, &importSubcommand,
	&compareSubcommand, &verifySubcommand, &syncSubcommand, &allowWritesSubcommand, &backupSubcommand,
	&restoreSubcommand, &archiveSubcommand, &failoverSubcommand, &votersSubcommand, &regionSubcommand, &scaleSubcommand,
	&autopilotSubcommand, &restartSubcommand, &rotatePasswordSubcommand, &rotateSecretSubcommand, &setTimeoutSubcommand,
}

// Streams are what a subcommand reads and prints to.
type Streams struct {
	In       io.Reader
	Out, Err io.Writer
	Getenv   func(string) string
}

// session is one run of a subcommand.
type session struct {
	topology.Access
	o    options
	used []*option
	args []string
	in   *bufio.Reader
	out  *printer

	std Streams // unfiltered; subcommands read from in and print to out

	retries  *client.RetryPolicy
	asked    bool                 // it has waited for an answer, so what it read before may be outdated
	settings *topology.SettingLog // of the directives that it changes temporarily
}

// Run does what the command line after "cluster" says and returns the exit status: 0 fine, 1 problems found or not done, 2 wrong usage.
func Run(ctx context.Context, args []string, std Streams) int {
	o := defaults(std.Getenv)
	words, used, err := parseArgs(args, &o)
	if len(words) > 0 && words[0] == "help" {
		o.help, words, used = true, words[1:], nil
		if len(words) > 0 && lookupSubcommand(words[0]) == nil {
			words = nil
		}
	}
	var v *subcommand
	if err == nil && len(words) > 0 {
		v, err = findSubcommand(words[0], used)
	}
	var given arguments
	if err == nil && v != nil && !o.help {
		given, err = readArguments(v, words[1:], &o)
	}
	switch {
	case err != nil:
		fmt.Fprintf(std.Err, "%s\nRun 'clusternode help cluster [SUBCOMMAND]' for usage.\n",
			wrap("clusternode cluster: "+safetext.Line(hideLogins(err, args).Error())))
		return exitUsage
	case o.help:
		topic, _, _ := Command(nil).Find(words[:min(1, len(words))]) // findSubcommand has checked the name
		fmt.Fprint(std.Out, cmdhelp.Text(topic))
		return exitOK
	case v == nil:
		fmt.Fprint(std.Err, cmdhelp.Text(Command(nil)))
		return exitUsage
	}
	s := &session{o: o, used: used, in: bufio.NewReader(std.In), out: newPrinter(std, o), std: std, settings: topology.NewSettingLog(std.Getenv)}
	defer s.settings.Close()
	s.retries = &client.RetryPolicy{}
	if !slices.Contains(reporting, v.name) {
		s.retries = &client.RetryPolicy{Wait: client.LongWait, Interrupt: ctx.Done(), Notify: s.out.waiting}
	}
	s.Ctx, s.Note = client.WithRetries(ctx, s.retries), s.out.sayf
	return s.perform(v, given, args)
}

// readArguments loads the profile into o, and finds the address of the cluster among the words after the subcommand.
func readArguments(v *subcommand, words []string, o *options) (arguments, error) {
	if v.withoutProfile {
		if o.has("profile") && o.profile != "" {
			return arguments{}, topology.Usagef("%s takes no profile: specify the source's address and connection options", v.name)
		}
		o.profile = ""
	}
	if withoutCluster := v.name == "archive" && len(words) > 1; !withoutCluster {
		if err := o.loadProfile(); err != nil {
			return arguments{}, err
		}
	}
	if v.name == "call" && len(words) > 0 && !o.endOfOptions && startsCommand(words[0], o.loaded) {
		if err := refuseOptionsIn(words, v); err != nil {
			return arguments{}, err
		}
	}
	return v.splitArguments(words, o.loaded)
}

// hideLogins removes the logins of the command line's URLs from an error, wherever those URLs were misplaced.
func hideLogins(err error, args []string) error {
	if err == nil {
		return nil
	}
	message := err.Error()
	for _, word := range args {
		if topology.IsMistypedURL(word) {
			message = strings.ReplaceAll(message, strconv.Quote(word), safetext.Redacted)
		}
		_, rest, isURL := strings.Cut(word, "://")
		if end := strings.LastIndexByte(rest, '@'); isURL && end > 0 {
			quoted := strings.Trim(strconv.Quote(rest[:end]+"@"), `"`)
			message = strings.NewReplacer(rest[:end]+"@", safetext.Redacted+"@", quoted, safetext.Redacted+"@").Replace(message)
		}
	}
	return errors.New(safetext.HideCredentials(message))
}

// given reports whether the command line has an option.
func (s *session) given(name string) bool { return slices.Contains(s.used, findOption(name)) }

// reporting are the subcommands that show a temporary error reply, and do not wait for it to pass.
var reporting = []string{"check", "info", "watch", "events", "memory", "slowlog", "report", "call"}

func (s *session) perform(v *subcommand, given arguments, line []string) int {
	result, err := s.connectAndRun(v, given)
	s.out.result(result, hideLogins(err, line))
	var usage *topology.UsageError
	switch {
	case errors.As(err, &usage):
		return exitUsage
	case err != nil:
		return exitProblems
	}
	return exitOK
}

func (s *session) connectAndRun(v *subcommand, given arguments) (result any, err error) {
	if s.Flags, s.Profile, err = resolveLogins(v, &given, &s.o, s.std.Getenv); err != nil {
		return nil, err
	}
	for _, text := range s.o.loaded.warnings(s.o.tls.on) {
		s.out.prompt("Warning: " + text + "\n")
	}
	if notInstalled(s.Ctx, &s.o, given) {
		s.out.okf("The cluster is not installed yet, so nothing was changed.")
		return nil, nil
	}
	if s.o.who.TLS, err = s.o.tls.config(); err != nil {
		return nil, err
	}
	if err := s.askPasswords(); err != nil {
		return nil, err
	}
	s.o.who.Names = new(client.Names)
	s.Who = s.o.who
	if err := s.o.loaded.restrictPassword(&s.Access, s.o.tls, v, given); err != nil {
		return nil, err
	}
	if s.args, err = resolveArguments(v, given, &s.Access, &s.o); err != nil {
		return nil, err
	}
	result, err = v.run(s)
	return result, adviseClientPort(err, v, s.args, &s.o, &s.Access)
}

// lookupSubcommand returns the subcommand with the given name, or nil.
func lookupSubcommand(name string) *subcommand {
	if at := slices.IndexFunc(subcommands, func(v *subcommand) bool { return v.name == name }); at >= 0 {
		return subcommands[at]
	}
	return nil
}

// findSubcommand also says whether the subcommand takes these options.
func findSubcommand(name string, used []*option) (*subcommand, error) {
	v := lookupSubcommand(name)
	if v == nil {
		if similar := cmdhelp.Suggest(Command(nil), name); len(similar) > 0 {
			return nil, topology.Usagef("unknown subcommand %q; did you mean %s?", name, strings.Join(similar, " or "))
		}
		return nil, topology.Usagef("unknown subcommand %q", name)
	}
	for _, p := range used {
		if !slices.Contains(slices.Concat(v.options, everySubcommand, anySubcommand), p.names[0]) {
			return nil, topology.Usagef("%s does not take --%s", name, p.names[0])
		}
	}
	return v, nil
}

func (s *session) askPasswords() (err error) {
	ofTarget := ""
	if s.o.fromAskPass {
		ofTarget = " of the target"
	}
	for _, p := range []struct {
		wanted bool
		of     string
		who    *client.Credentials
	}{{s.o.askPass, ofTarget, &s.o.who}, {s.o.fromAskPass, " of " + cmp.Or(s.o.from, "the source"), &s.o.fromWho}} {
		if !p.wanted {
			continue
		}
		if p.who.Password, err = s.askHidden("Password" + p.of); err != nil {
			return err
		}
	}
	return nil
}

// askHidden reads a line without echo.
func (s *session) askHidden(label string) (string, error) {
	restore, err := hideInput(s.std.In)
	if err != nil {
		return "", err
	}
	defer restore()
	s.out.prompt(label + ": ")
	text, err := s.readLine()
	if err != nil && text == "" {
		return "", topology.Usagef("cannot read the %s from standard input", strings.ToLower(label[:1])+label[1:])
	}
	return strings.TrimRight(text, "\r\n"), nil
}

// readLine reads a line of the input, unless an interrupt comes first.
func (s *session) readLine() (string, error) {
	type line struct {
		text string
		err  error
	}
	read := make(chan line, 1)
	go func() {
		text, err := s.in.ReadString('\n')
		read <- line{text, err}
	}()
	select {
	case l := <-read:
		return l.text, l.err
	case <-s.Ctx.Done():
		return "", s.Ctx.Err()
	}
}

// confirm asks before something changes.
func (s *session) confirm(question string) error {
	if s.o.yes {
		return nil
	}
	s.out.prompt(question + " (yes or no): ")
	s.asked = true
	answer, _ := s.readLine() // the end of the input is no yes
	if a := strings.ToLower(strings.TrimSpace(answer)); a == "yes" || a == "y" {
		return nil
	}
	return errors.New("nothing was changed, because the answer was not yes; use --yes to skip the confirmation")
}

// confirmFor is confirm for a plan that is based on v. It fails if roles or slots have changed during a question.
func (s *session) confirmFor(v *topology.View, question string) error {
	if err := s.confirm(question); err != nil || !s.asked {
		return err
	}
	err := v.Each(v.Alive(), func(n *topology.Node) error {
		before := n.Line
		if err := n.Refresh(); err != nil {
			if before.Replica() { // If it was promoted, its primary says so.
				return nil
			}
			return err
		}
		if n.Primary != before.Primary || n.Slots != before.Slots || !maps.Equal(n.Migrating, before.Migrating) || !maps.Equal(n.Importing, before.Importing) {
			return fmt.Errorf("the role or the slots of %s changed before the answer", n.Addr)
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("%w\nNothing was changed. Run the command again", err)
	}
	return nil
}
