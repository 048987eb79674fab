package web

import (
	"encoding/json"
	"net/http"
	"time"

	"clusternode/internal/overview"
)

// api is the JSON API of the dashboard. docs/operate/dashboard.md describes it.
type api struct {
	host     DashboardHost
	feeds    *feeds
	sessions sessions
	isAdmin  func(user string) bool
	sampling chan struct{} // held during a sample of the keys; capacity 1
}

// firstStateWait is how long the first viewer waits for the first poll.
const firstStateWait = 5 * time.Second

func (a *api) register(mux *http.ServeMux) {
	for pattern, handler := range map[string]http.HandlerFunc{
		"POST /api/v1/session":   a.logIn,
		"DELETE /api/v1/session": a.logOut,
		"GET /api/v1/session":    a.authenticated(serveSession),
		"GET /api/v1/state":      a.authenticated(a.serveState),
		"GET /api/v1/slots":      a.authenticated(a.serveSlots),
		"GET /api/v1/indexes":    a.authenticated(a.serveIndexes),
		"GET /api/v1/memory":     a.authenticated(a.serveMemory),
		"POST /api/v1/memory":    a.authenticated(a.serveMemory),
	} {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, req *http.Request) {
			// "none" is the address bar. Programs do not send the header.
			if site := req.Header.Get("Sec-Fetch-Site"); site != "" && site != "same-origin" && site != "none" {
				writeError(w, http.StatusForbidden, "requests from other sites are refused")
				return
			}
			handler(w, req)
		})
	}
}

func (a *api) serveState(w http.ResponseWriter, req *http.Request, who login) {
	f := a.feed(w, who)
	if f == nil {
		return
	}
	select {
	case <-f.ready:
	case <-f.ctx.Done():
	case <-req.Context().Done():
	case <-time.After(firstStateWait):
	}
	states := f.state.Load()
	if states == nil {
		writeError(w, http.StatusServiceUnavailable, "the nodes have not been polled yet")
		return
	}
	state := states.restricted
	if a.isAdmin(who.User) { // the user may have lost @admin since the last poll
		state = states.full
	}
	w.Header().Set("ETag", state.tag)
	if req.Header.Get("If-None-Match") == state.tag {
		w.WriteHeader(http.StatusNotModified)
		return
	}
	writeBody(w, http.StatusOK, state.body())
}

func (a *api) serveSlots(w http.ResponseWriter, req *http.Request, who login) {
	metric := overview.SlotMetric(req.URL.Query().Get("metric"))
	if metric != overview.SlotKeys && metric != overview.SlotMemory && metric != overview.SlotLoad {
		writeError(w, http.StatusBadRequest, "metric must be keys, memory or load")
	} else if f := a.feed(w, who); f != nil {
		writeBody(w, http.StatusOK, f.slotValues(metric))
	}
}

// feed returns the viewer's feed, or answers with an error and returns nil.
func (a *api) feed(w http.ResponseWriter, who login) *feed {
	f, err := a.feeds.view(who)
	if err != nil {
		writeError(w, http.StatusServiceUnavailable, err.Error())
	}
	return f
}

// encode is for the types of this API, which always have a JSON form.
func encode(v any) []byte {
	body, err := json.Marshal(v)
	if err != nil {
		return encode(apiError{err.Error()})
	}
	return append(body, '\n')
}

type apiError struct {
	Error string `json:"error"`
}

func writeError(w http.ResponseWriter, status int, text string) {
	writeBody(w, status, encode(apiError{text}))
}

func writeBody(w http.ResponseWriter, status int, body []byte) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_, _ = w.Write(body) // to whoever is still there
}
