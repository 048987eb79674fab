package config

import (
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"

	"clusternode/internal/storage/archive/agekey"
)

// The errors in this file never quote a value, because it may contain credentials or a private key by mistake.

// maxArchiveURL leaves room for the archive's names in an S3 key, which has at most 1,024 bytes.
const maxArchiveURL = 512

var (
	bucketName = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[a-z0-9][a-z0-9._-]{1,61}[a-z0-9]$`) })
	// A region becomes one label of a host name.
	regionName = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?$`) })
	hostName   = regexp.MustCompile(`^[\w.:-]+$`)
)

const errSentinelArchive = "a sentinel stores no data: set the archive directives on the primary and its replicas"

func (d *Directive) isArchive() bool { return strings.HasPrefix(d.Name, "archive-") }

// parseArchiveURL makes the checks that the URL and the endpoint share. form describes a valid value.
func parseArchiveURL(text, form string) (*url.URL, error) {
	u, err := url.Parse(text)
	switch {
	// A secret key may contain a slash, which hides the user information from url.Parse.
	case strings.Contains(text, "@") && !strings.HasPrefix(text, "file:///"):
		return nil, wording("the URL must not contain credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY in the node's environment")
	case len(text) > maxArchiveURL:
		return nil, wordingf("the URL must have at most %d bytes", maxArchiveURL)
	case err != nil, strings.ContainsAny(text, "?#"), !strings.HasPrefix(text, u.Scheme+"://"):
		return nil, wording(form)
	}
	return u, nil
}

func checkArchiveURL(v Value) error {
	const form = "argument must be s3://bucket/prefix or file:///directory"
	if v.str == "" {
		return nil
	}
	u, err := parseArchiveURL(v.str, form)
	if err != nil {
		return err
	}
	elements := strings.Split(strings.TrimSuffix(u.Path, "/"), "/")[1:]
	isDirectory := u.Scheme == "file" && u.Host == "" && len(elements) > 0
	switch {
	case u.Scheme != "s3" && !isDirectory:
		return wording(form)
	case u.Scheme == "s3" && (!bucketName().MatchString(u.Host) || strings.Contains(u.Host, "..")):
		return wording("the bucket name must have 3 to 63 lowercase letters, digits, dots or hyphens; a server's address belongs in archive-endpoint")
	case slices.ContainsFunc(elements, func(e string) bool { return e == "" || e == "." || e == ".." }):
		return wording("the path must not have empty, '.' or '..' elements")
	case !utf8.ValidString(u.Path) || strings.ContainsFunc(u.Path, unicode.IsControl):
		return wording("the path must be UTF-8 without control characters")
	}
	return nil
}

func checkArchiveEndpoint(v Value) error {
	const form = "argument must be https://host[:port] or http://host[:port]"
	if v.str == "" {
		return nil
	}
	u, err := parseArchiveURL(v.str, form)
	if err != nil {
		return err
	}
	port, err := strconv.ParseUint(u.Port(), 10, 16)
	validPort := u.Port() == "" || err == nil && port > 0
	validScheme := u.Scheme == "http" || u.Scheme == "https"
	if !validScheme || !hostName.MatchString(u.Hostname()) || !validPort || len(u.Path) > 1 {
		return wording(form)
	}
	return nil
}

func checkArchiveRegion(v Value) error {
	if v.str != "" && !regionName().MatchString(v.str) {
		return wording("argument must have up to 63 letters, digits and hyphens, such as eu-west-1")
	}
	return nil
}

// recipientsCodec keeps age public keys in str, separated by single spaces.
type recipientsCodec struct{ textCodec }

func (recipientsCodec) kind() string { return "list of keys" }

func (recipientsCodec) parse(words []string, _ Value) (Value, error) {
	if len(words) == 0 {
		return Value{}, errWords
	}
	text := strings.Join(words, " ")
	if _, err := agekey.ParseRecipients(text); err != nil {
		return Value{}, err
	}
	return Value{str: strings.Join(strings.Fields(text), " ")}, nil
}
