package config

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sort"
	"strings"

	"clusternode/internal/encoding/safetext"
	"clusternode/internal/encoding/textfile"
	"clusternode/internal/sys/filemode"
)

// origin is where a line stands.
type origin struct {
	source string // a path, "stdin" or "command line"
	line   int    // from 1, as Redis counts; see loader.text
	text   string // the trimmed line

	derived *Value // what the line's value was computed to be, if it is derived
}

// inFile reports whether the line is in the configuration file or in an included one.
func (o origin) inFile() bool { return filepath.IsAbs(o.source) }

// FileError is a line of the configuration that does not do.
type FileError struct {
	Source    string // a path, "stdin" or "command line"
	Line      int
	Text      string
	Directive string // lower case; "" if the line could not be split
	Reason    string
}

// Error is the block that Redis prints, then the source and any hint. Passwords are left out.
func (e *FileError) Error() string {
	s := fmt.Sprintf("\n*** FATAL CONFIG FILE ERROR (Redis %s) ***\nReading the configuration file, at line %d\n>>> '%s'\n%s\nFound in: %s",
		Version, e.Line, redactLine(e.Text), e.Reason, e.Source)
	if e.Directive != "" {
		s += ", directive '" + redactLine(e.Directive) + "'"
	}
	if hint := pasteHint(redactLine(e.Text)); hint != "" {
		s += "\n" + hint
	}
	return safetext.Lines(s)
}

// maxIncludeDepth bounds files that include files.
const maxIncludeDepth = 16

// Load reads the command line after the program's name: at most one file (or
// "-" for stdin) and --directive value ... options, which override the file.
// Warnings are log lines about directives that have no effect. After an error
// the Config must not be used: parts of it are set.
func (c *Config) Load(args []string, stdin io.Reader) (warnings []string, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	l := &loader{c: c}
	c.args = slices.Clone(args)
	cmd := parseArgs(args)
	if cmd.sentinel {
		c.enterSentinelMode()
	}
	if cmd.file != "" {
		if !filepath.IsAbs(cmd.file) {
			cmd.file = filepath.Join(c.cwd, cmd.file)
		}
		c.file = cmd.file
	}
	text, err := l.join(cmd, stdin)
	if err != nil {
		return nil, err
	}
	if err := l.lines(text); err != nil {
		return nil, err
	}
	if err := l.finish(); err != nil {
		return nil, err
	}
	return append(l.warnings, c.warn()...), nil
}

// loader is one Load in progress.
type loader struct {
	c        *Config
	open     []string     // files being read, outermost first
	begun    []*Directive // a line of them was read: the next ones add to it
	warnings []string
}

// segment is a part of a text that came from one source.
type segment struct {
	source string
	text   string
}

// join makes one text of file, stdin and options, in this order, so that lines
// are counted as Redis counts them: through all three.
func (l *loader) join(cmd commandLine, stdin io.Reader) ([]segment, error) {
	var all []segment
	if cmd.file != "" {
		files, err := readFiles(cmd.file)
		if err != nil {
			return nil, err
		}
		if l.c.Sentinel() && len(files) == 1 {
			l.c.sentinel.remember(cmd.file, files[0].text)
		}
		all = append(all, files...)
		l.open = append(l.open, cmd.file)
	}
	if cmd.stdin {
		b, err := io.ReadAll(stdin)
		if err == nil {
			b, err = textfile.Decode(b)
		}
		if err != nil {
			return nil, wordingf("Fatal error, can't read the configuration from stdin: %v", err)
		}
		l.c.stdin = string(b)
		all = append(all, segment{"stdin", l.c.stdin})
	}
	if cmd.options != "" {
		all = append(all, segment{"command line", "\n" + cmd.options})
	}
	return all, nil
}

// readFiles reads a file, or all files that match a pattern, in order. A
// pattern that matches nothing is no error.
func readFiles(path string) ([]segment, error) {
	names := []string{path}
	if strings.ContainsAny(path, "*?[") {
		names, _ = filepath.Glob(path) // a bad pattern matches nothing
		sort.Strings(names)
		if _, err := os.Stat(path); len(names) == 0 && err == nil {
			names = []string{path} // The characters are part of the name, as in "redis [copy].conf".
		}
	}
	var all []segment
	for _, name := range names {
		b, err := os.ReadFile(name)
		if err != nil {
			return nil, wordingf("Fatal error, can't open config file '%s': %v", name, Reason(err))
		}
		if b, err = textfile.Decode(b); err != nil {
			return nil, wordingf("Fatal error, can't read config file '%s': %v", name, err)
		}
		all = append(all, segment{name, string(b)})
	}
	return all, nil
}

// lines reads the lines of a joined text.
func (l *loader) lines(text []segment) error {
	number := 1
	for _, s := range text {
		for line := range strings.SplitSeq(s.text, "\n") {
			o := origin{source: s.source, line: number, text: strings.Trim(line, " \t\r\n")}
			if directive, err := l.line(o); err != nil {
				return l.fail(o, directive, err)
			}
			number++
		}
		number-- // the next segment continues the last line
	}
	return nil
}

// fail puts an error at its place, unless it has one already.
func (l *loader) fail(o origin, directive string, err error) error {
	var at *FileError
	if errors.As(err, &at) {
		return err
	}
	return &FileError{Source: o.source, Line: o.line, Text: o.text, Directive: directive, Reason: err.Error()}
}

// line reads one line and returns its directive for error messages.
func (l *loader) line(o origin) (string, error) {
	if o.text == "" || o.text[0] == '#' {
		return "", nil
	}
	words, err := splitWords(o.text)
	if len(words) == 0 {
		return "", err
	}
	l.warnInvisible(words, o)
	name := strings.ToLower(words[0])
	if d := byName[name]; d != nil {
		return name, l.set(d, words[1:], o)
	}
	if outdated[name] && len(words) == 2 {
		return name, nil
	}
	return name, l.other(name, words, o)
}

// set gives a directive its value.
func (l *loader) set(d *Directive, words []string, o origin) error {
	written, err := l.translate(d, words)
	if err != nil {
		return err
	}
	words, err = derive(d, written, o)
	if err != nil {
		return err
	}
	isDerived := !slices.Equal(words, written)
	if d.is(manyWords) && len(words) == 1 { // "normal 1mb 0 0" quoted, or as one argument
		if words, err = d.splitList(words[0]); err != nil {
			return err
		}
	}
	if !d.is(manyWords) && len(words) != 1 {
		return errWords
	}
	prev := l.c.value(d)
	if d.is(adds) && !slices.Contains(l.begun, d) {
		prev, l.begun = Value{}, append(l.begun, d)
	}
	if d.Name == "cluster-seeds" {
		prev = l.earlierSeeds(d, o)
	}
	v, err := d.read(words, prev)
	if err != nil {
		return err
	}
	if isDerived {
		o.derived = &v
	}
	l.c.put(d, v)
	l.c.origins[d.index] = o
	l.c.cells[d.index].named.Store(true)
	return nil
}

// read parses and checks a value.
func (d *Directive) read(words []string, prev Value) (Value, error) {
	v, err := d.codec.parse(words, prev)
	if err == nil && d.check != nil {
		err = d.check(v)
	}
	return v, err
}

// other reads the lines that are no directives with a value.
func (l *loader) other(name string, words []string, o origin) error {
	switch {
	case name == "include" && len(words) == 2:
		return l.include(words[1], o)
	case name == "rename-command" && len(words) == 3:
		l.c.renames = append(l.c.renames, Rename{From: words[1], To: words[2], at: o})
		return nil
	case name == "user" && len(words) >= 2:
		l.addUser(User{Name: words[1], Rules: words[2:], at: o})
		return nil
	case name == "loadmodule" && len(words) >= 2:
		return l.loadModule(words[1], words[2:], o)
	case strings.HasPrefix(name, "bf.") && moduleSettings[name] != "":
		return l.set(byName[moduleSettings[name]], words[1:], o)
	case isModuleDirective(name):
		if len(words) != 2 {
			return wording("Module config specified without value")
		}
		l.warnings = append(l.warnings, fmt.Sprintf("The directive '%s' has no effect: %s", redactLine(name), modules))
		return nil
	case name == "sentinel":
		if len(words) == 1 {
			return nil
		}
		if !l.c.Sentinel() {
			return wording("sentinel directive while not in sentinel mode")
		}
		l.addSentinelLine(SentinelLine{Words: words[1:], at: o})
		return nil
	}
	return wording("Bad directive or wrong number of arguments")
}

// include reads other files in place. A relative path is relative to dir.
func (l *loader) include(path string, o origin) error {
	path, err := expandConfigDir(path, o)
	if err != nil {
		return err
	}
	if !filepath.IsAbs(path) {
		path = filepath.Join(l.c.value(byName["dir"]).str, path)
	}
	text, err := readFiles(path)
	if err != nil {
		return err
	}
	for _, s := range text {
		if slices.Contains(l.open, s.source) {
			return wordingf("The file '%s' includes itself", s.source)
		}
	}
	if len(l.open) >= maxIncludeDepth {
		return wording("Too many levels of include")
	}
	l.open = append(l.open, path)
	defer func() { l.open = l.open[:len(l.open)-1] }()
	return l.lines(text)
}

func notBuiltError(part string) error { return wording("not built yet: " + part) }

// finish makes the checks that need all values.
func (l *loader) finish() error {
	c := l.c
	if c.Sentinel() {
		l.ignoreDataDirectives()
	}
	for _, d := range Directives {
		if d.Status == NotBuilt && !c.value(d).equal(d.def) {
			return l.fail(c.origins[d.index], d.Name, notBuiltError(d.Part))
		}
		if d.isArchive() && c.Sentinel() && !c.value(d).equal(d.def) {
			return l.fail(c.origins[d.index], d.Name, wording(errSentinelArchive))
		}
	}
	if d := byName["replicaof"]; c.Bool("cluster-enabled") && len(c.value(d).list) > 0 {
		return l.fail(c.origins[d.index], d.Name, wording("replicaof directive not allowed in cluster mode"))
	}
	for _, name := range []string{"cluster-voters", "cluster-witness", "cluster-region", "cluster-active-region", "cluster-autopilot", "cluster-shared-users", "cluster-shared-functions"} {
		if d := byName[name]; !c.value(d).equal(d.def) && !c.Bool("cluster-enabled") && !c.Sentinel() {
			return l.fail(c.origins[d.index], d.Name, wording(d.Name+" requires cluster-enabled yes"))
		}
	}
	if d := byName["cluster-active-region"]; c.String(d.Name) != "" && c.String("cluster-region") == "" && !c.Sentinel() {
		return l.fail(c.origins[d.index], d.Name, wording("cluster-active-region requires cluster-region"))
	}
	for _, name := range []string{"cluster-shards", "cluster-replicas", "cluster-balance", "cluster-accept-data-loss"} {
		if d := byName[name]; !c.value(d).equal(d.def) && c.String("cluster-autopilot") == "no" && !c.Sentinel() {
			return l.fail(c.origins[d.index], d.Name, wording(d.Name+" requires cluster-autopilot"))
		}
	}
	if err := l.checkSecrets(); err != nil {
		return err
	}
	if len(c.users) > 0 && c.value(byName["aclfile"]).str != "" {
		return c.users[0].Fault(wording(errUsersAndFile))
	}
	if path := c.Path("logfile"); path != "" {
		// The server could not say so later: it may be a daemon by then.
		f, err := os.OpenFile(path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, filemode.File)
		if err != nil {
			d := byName["logfile"]
			return l.fail(c.origins[d.index], d.Name, wordingf("Can't open the log file: %v", Reason(err)))
		}
		f.Close()
	}
	return nil
}

// warn says which directives were set to no effect.
func (c *Config) warn() []string {
	var out []string
	for _, d := range Directives {
		if c.origins[d.index].line == 0 || c.value(d).equal(d.def) {
			continue
		}
		if text := d.Warning(); text != "" {
			out = append(out, text)
		}
	}
	// Redis refuses such a file, but earlier releases started with it.
	if !validSparseLimits(c.value(byName[sparseMin]), c.value(byName[sparseMax])) {
		out = append(out, errSparseMin)
	}
	return out
}
