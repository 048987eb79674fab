package web

import (
	"cmp"
	"crypto/sha256"
	"crypto/subtle"
	"fmt"
	"net/http"
	"strings"

	"clusternode/config"
	"clusternode/internal/vfs"
)

// Scrapes answers GET /metrics. Anybody may scrape the node, but only a login gets the series that name tenants.
type Scrapes struct {
	Config *config.Config
	// MayRunInfo reports whether a login is that of an ACL user who could read the same with INFO.
	MayRunInfo func(user, password string) bool
	// Page returns the page for a request with or without a login.
	Page func(loggedIn bool) http.Handler
}

const maxTokenFile = 4 << 10

func (s Scrapes) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	loggedIn, refusal := s.identify(req)
	if refusal != "" {
		w.Header().Set("WWW-Authenticate", `Basic realm="metrics"`)
		http.Error(w, refusal, http.StatusUnauthorized)
		return
	}
	s.Page(loggedIn).ServeHTTP(w, req)
}

// identify refuses a wrong login, so that the scraper reports it instead of losing series. Without metrics-token-file,
// a token is no login: some scrapers send theirs to every target.
func (s Scrapes) identify(req *http.Request) (loggedIn bool, refusal string) {
	if user, password, ok := req.BasicAuth(); ok {
		if !s.MayRunInfo(cmp.Or(user, defaultUser), password) {
			return false, "the user name or password is wrong, or the user is disabled or may not run INFO"
		}
		return true, ""
	}
	token, ok := bearerToken(req)
	if !ok || s.Config.String("metrics-token-file") == "" {
		return false, ""
	}
	// The file is read each time, so that the token can change without a restart.
	content, err := vfs.ReadFile(vfs.OS, s.Config.Path("metrics-token-file"), maxTokenFile)
	if err != nil {
		return false, fmt.Sprint("the node cannot read its metrics-token-file: ", config.Reason(err))
	}
	got, want := sha256.Sum256([]byte(token)), sha256.Sum256([]byte(strings.TrimSpace(string(content))))
	if token == "" || subtle.ConstantTimeCompare(got[:], want[:]) != 1 {
		return false, "the token is not the one in the node's metrics-token-file"
	}
	return true, ""
}
