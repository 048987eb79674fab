package profile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"clusternode/config"
	"clusternode/internal/encoding/textfile"
	"clusternode/resp"
)

// maxSize bounds the file.
const maxSize = 1 << 20

// Profile is the content of a profile.
type Profile struct {
	Nodes          []string // addresses, in the order in which the tools try them
	User, Password string
	TLS            bool

	CACert, Cert, Key, SNI string
}

// Read reads a profile. The paths in the result are valid in the current directory.
func Read(path string) (Profile, error) {
	content, err := readFile(path)
	if err != nil {
		return Profile{}, fmt.Errorf("cannot read the profile: %w", err)
	}
	p, err := parse(content)
	if err != nil {
		return Profile{}, fmt.Errorf("profile %s: %w", path, err)
	}
	dir := filepath.Dir(path)
	// A link, such as ~/.profile.prod, stands for the file that is next to the certificates.
	if info, err := os.Lstat(path); err == nil && info.Mode()&os.ModeSymlink != 0 {
		if target, err := filepath.EvalSymlinks(path); err == nil {
			dir = filepath.Dir(target)
		}
	}
	for _, file := range []*string{&p.CACert, &p.Cert, &p.Key} {
		if *file != "" && !filepath.IsAbs(*file) {
			*file = filepath.Join(dir, *file)
		}
	}
	return p, nil
}

// readFile returns the file as UTF-8.
func readFile(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	content, err := io.ReadAll(io.LimitReader(f, maxSize+1))
	if err != nil {
		return nil, err
	}
	if len(content) > maxSize {
		return nil, fmt.Errorf("%s is larger than %d bytes", path, maxSize)
	}
	text, err := textfile.Decode(content)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return text, nil
}

func parse(text []byte) (Profile, error) {
	var p Profile
	number := 0
	for line := range bytes.Lines(text) {
		number++
		words, err := splitLine(line)
		if err == nil && len(words) > 0 {
			err = p.set(strings.ToLower(words[0]), words[1:])
		}
		if err != nil {
			return Profile{}, fmt.Errorf("line %d: %w", number, err)
		}
	}
	return p, nil
}

// splitLine returns no words for a comment.
func splitLine(line []byte) ([]string, error) {
	if bytes.HasPrefix(bytes.TrimSpace(line), []byte("#")) {
		return nil, nil
	}
	if bytes.IndexByte(line, 0) >= 0 {
		return nil, errors.New("the line contains a NUL byte")
	}
	split, ok := resp.SplitWords(line, nil)
	if !ok {
		return nil, errors.New("unbalanced quotes")
	}
	words := make([]string, len(split))
	for i, word := range split {
		words[i] = string(word)
	}
	return words, nil
}

// set applies one line. As in redis.conf, the last line of a key wins, except that nodes add up.
func (p *Profile) set(key string, values []string) error {
	field := map[string]*string{"user": &p.User, "password": &p.Password, "cacert": &p.CACert, "cert": &p.Cert, "key": &p.Key, "sni": &p.SNI}[key]
	switch {
	case key == "nodes":
		return p.addNodes(values)
	case field == nil && key != "tls":
		return errors.New("unknown key; a profile has nodes, user, password, tls, cacert, cert, key and sni")
	case len(values) != 1:
		return fmt.Errorf("%s takes one value; quote a value that has spaces, and put a comment on its own line", key)
	case field != nil:
		*field = values[0]
	case strings.EqualFold(values[0], "yes"):
		p.TLS = true
	case strings.EqualFold(values[0], "no"):
		p.TLS = false
	default:
		return errors.New("tls must be yes or no")
	}
	return nil
}

func (p *Profile) addNodes(addrs []string) error {
	if len(addrs) == 0 {
		return errors.New("nodes takes at least one HOST:PORT")
	}
	for _, addr := range addrs {
		if addr == "" || strings.ContainsAny(addr, "#,/@ ") {
			return errors.New("nodes takes HOST:PORT addresses, separated by spaces; put a comment on its own line")
		}
	}
	p.Nodes = append(p.Nodes, addrs...)
	return nil
}

// Text returns the content of the profile's file. It writes the paths as they are.
func (p Profile) Text() string {
	var b strings.Builder
	if len(p.Nodes) > 0 {
		b.WriteString(line("nodes", p.Nodes...))
	}
	tls := ""
	if p.TLS {
		tls = "yes"
	}
	for _, entry := range [][2]string{{"user", p.User}, {"password", p.Password}, {"tls", tls}, {"cacert", p.CACert}, {"cert", p.Cert}, {"key", p.Key}, {"sni", p.SNI}} {
		if entry[1] != "" {
			b.WriteString(line(entry[0], entry[1]))
		}
	}
	return b.String()
}

// line quotes only the values that need it.
func line(key string, values ...string) string {
	words := []string{key}
	for _, value := range values {
		if quoted := config.Quote(value); quoted != `"`+value+`"` || value == "" || strings.ContainsAny(value, " '#") {
			value = quoted
		}
		words = append(words, value)
	}
	return strings.Join(words, " ") + "\n"
}
