package store

import (
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"path/filepath"
	"strings"
	"unicode"
)

// Open checks a location and returns its store. It does no I/O. Its errors do not repeat the location, which might
// contain a secret by mistake.
func Open(at Location) (Store, error) { return OpenStreaming(at) }

// OpenStreaming is like Open, for callers that have large objects.
func OpenStreaming(at Location) (Streaming, error) {
	u, err := parseURL("URL", at.URL)
	if err != nil {
		return nil, err
	}
	switch u.Scheme {
	case "s3":
		return openS3(u, at)
	case "file":
		if u.Host != "" || !filepath.IsAbs(u.Path) {
			return nil, errors.New("a file URL needs an absolute path, as in file:///var/backups")
		}
		if at.Endpoint != "" || at.Region != "" {
			return nil, errors.New("an endpoint or a region applies only to an s3:// URL")
		}
		return &directory{path: filepath.Clean(u.Path)}, nil
	}
	return nil, errors.New("the URL must be s3://bucket/prefix or file:///directory")
}

// OpenPatient is like OpenStreaming, for tools. Its store retries temporary errors for minutes, and calls waiting
// meanwhile, from any goroutine.
func OpenPatient(at Location, waiting func(why error)) (Streaming, error) {
	s, err := OpenStreaming(at)
	if b, ok := s.(*bucket); ok {
		b.notices = &notices{waiting: waiting}
	}
	return s, err
}

func parseURL(what, text string) (*url.URL, error) {
	u, err := url.Parse(text)
	switch {
	case err == nil && u.User != nil, err != nil && strings.Contains(text, "@"):
		return nil, fmt.Errorf("the %s must not contain credentials; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY", what)
	case err != nil:
		return nil, fmt.Errorf("the %s must have the form scheme://host/path", what)
	case strings.ContainsAny(text, "?#"):
		return nil, fmt.Errorf("the %s must not have a query or a fragment", what)
	}
	return u, nil
}

// validName reports whether name means the same in a bucket and in a directory, and stays below the URL.
func validName(name string) bool {
	return name != "." && fs.ValidPath(name) && !strings.ContainsFunc(name, unicode.IsControl) &&
		!strings.Contains("/"+name, "/"+temporaryPrefix)
}

func checkNames(names ...string) error {
	for _, name := range names {
		if !validName(name) {
			return fmt.Errorf("invalid object name %q", name)
		}
	}
	return nil
}

func checkPrefix(prefix string) error {
	if !validName(prefix + "x") {
		return fmt.Errorf("invalid object prefix %q", prefix)
	}
	return nil
}
