//go:build browser

package browser

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
)

// patience bounds every wait. It is long, because the machine may be busy.
const patience = poll.Limit

// chromium is the context of the browser that all tests share.
var chromium context.Context

func TestMain(m *testing.M) {
	stop, err := startChromium()
	if err != nil {
		fmt.Fprintf(os.Stderr, "cannot start Chromium: %v\nInstall it with `.ci/browser --install`, or set CHROMIUM to its path.\n", err)
		os.Exit(1)
	}
	defer stop()
	m.Run()
}

func startChromium() (func(), error) {
	path, err := exec.LookPath(cmp.Or(os.Getenv("CHROMIUM"), "chromium"))
	if err != nil {
		return nil, err
	}
	allocator, kill := chromedp.NewExecAllocator(context.Background(), append(chromedp.DefaultExecAllocatorOptions[:],
		chromedp.ExecPath(path),
		chromedp.DisableGPU,
		chromedp.Flag("no-sandbox", os.Geteuid() == 0), // The sandbox does not start as root.
		chromedp.Flag("disable-quic", true),
		chromedp.Flag("disable-component-update", true),
		chromedp.Flag("no-proxy-server", true),
		chromedp.Flag("host-resolver-rules", "MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"),
	)...)
	chromium, _ = chromedp.NewContext(allocator)
	if err := chromedp.Do(chromium); err != nil {
		kill()
		return nil, err
	}
	return func() {
		_ = chromedp.Cancel(chromium) // It is killed if this fails.
		kill()
	}, nil
}

// tab is the page in a browser tab. Each test has its own port, and so its own storage.
type tab struct {
	t   *testing.T
	ctx context.Context
	url string

	mu     sync.Mutex
	faults []string
}

func open(t *testing.T, url string) *tab {
	ctx, cancel := chromedp.NewContext(chromium, chromedp.WithNewWindow(false))
	t.Cleanup(cancel)
	p := &tab{t: t, ctx: ctx, url: url}
	require.NoError(t, chromedp.Do(ctx))
	require.NoError(t, chromedp.Listen(ctx, p.observe))
	t.Cleanup(func() {
		if t.Failed() {
			text, err := evaluate[string](p, "document.body.innerText")
			t.Logf("the page (error: %v):\n%.6000s", err, text)
		}
		require.Empty(t, p.takeFaults())
	})
	// Without this, only one tab would be visible and have the focus.
	_, err := chromedp.Call(ctx, emulation.SetFocusEmulationEnabled, emulation.SetFocusEmulationEnabledParams{Enabled: true})
	require.NoError(t, err)
	p.do(chromedp.EmulateViewport(1280, 800))
	p.preferScheme("light")
	p.do(chromedp.Navigate(url))
	return p
}

// observe records what must never happen. Chromium logs violations of the content security policy as errors.
func (p *tab) observe(event any) {
	var fault string
	switch e := event.(type) {
	case *network.EventRequestWillBeSent:
		if !strings.HasPrefix(e.Request.URL, p.url) && !strings.HasPrefix(e.Request.URL, "data:") {
			fault = "request to " + e.Request.URL
		}
	case *runtime.EventExceptionThrown:
		fault = "exception: " + e.ExceptionDetails.Text
		if thrown := e.ExceptionDetails.Exception; thrown != nil {
			fault += " " + thrown.Description
		}
	case *runtime.EventConsoleAPICalled:
		fault = fmt.Sprintf("call of console.%s", e.Type)
	case *log.EventEntryAdded:
		// Chromium also logs each failed request, and tests make those of the API fail on purpose.
		failedCall := e.Entry.Source == "network" && strings.HasPrefix(e.Entry.URL, p.url+"api/")
		if e.Entry.Level == "error" && !failedCall {
			fault = fmt.Sprintf("%s error: %s %s", e.Entry.Source, e.Entry.Text, e.Entry.URL)
		}
	}
	if fault != "" {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.faults = append(p.faults, fault)
	}
}

func (p *tab) takeFaults() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	faults := p.faults
	p.faults = nil
	return slices.Compact(faults)
}

func run[T any](p *tab, action chromedp.Action[T]) (T, error) {
	ctx, cancel := context.WithTimeout(p.ctx, patience)
	defer cancel()
	return chromedp.Run(ctx, action)
}

func (p *tab) do(steps ...chromedp.Action[chromedp.Void]) {
	p.t.Helper()
	_, err := run(p, chromedp.Steps(steps...))
	require.NoError(p.t, err)
}

// evaluate runs JavaScript, in which $ and $$ select elements and args holds the arguments.
func evaluate[T any](p *tab, expression string, args ...any) (T, error) {
	encoded, err := json.Marshal(args)
	require.NoError(p.t, err)
	return run(p, chromedp.Evaluate[T](fmt.Sprintf("(async ($, $$, args) => (%s))(s => document.querySelector(s), s => [...document.querySelectorAll(s)], %s)",
		expression, encoded), chromedp.EvalAwaitPromise))
}

func value[T any](p *tab, expression string, args ...any) T {
	p.t.Helper()
	v, err := evaluate[T](p, expression, args...)
	require.NoError(p.t, err, expression)
	return v
}

// await waits until a JavaScript expression is true.
func (p *tab) await(expression string, args ...any) {
	p.t.Helper()
	poll.Until(p.t, func() bool { return value[bool](p, "Boolean("+expression+")", args...) }, fmt.Sprint(expression, args))
}

// see waits until a visible element that matches the selector contains all the texts.
func (p *tab) see(selector string, texts ...string) {
	p.t.Helper()
	p.await("$$(args[0]).some(e => e.checkVisibility() && args[1].every(text => e.innerText.includes(text)))", selector, append([]string{}, texts...))
}

func (p *tab) count(selector string) int {
	p.t.Helper()
	return value[int](p, "$$(args[0]).length", selector)
}

func (p *tab) focus(selector string) {
	p.t.Helper()
	p.await("($(args[0])?.focus(), document.activeElement.matches(args[0]))", selector)
}

func (p *tab) keys(keys string) {
	p.t.Helper()
	p.do(chromedp.KeyEvent(keys))
}

// press activates a button with the keyboard, which unlike a click cannot miss while the page changes.
func (p *tab) press(selector string) {
	p.t.Helper()
	p.focus(selector)
	p.keys(kb.Enter)
}

// fill replaces the text of an input.
func (p *tab) fill(selector, text string) {
	p.t.Helper()
	p.focus(selector)
	p.await("(document.activeElement.select(), document.execCommand(args[0] ? 'insertText' : 'delete', false, args[0]), document.activeElement.value === args[0])", text)
}

func (p *tab) logIn(user, password string) {
	p.t.Helper()
	p.fill("#login-user", user)
	p.fill("#login-password", password)
	p.keys(kb.Enter)
}

func (p *tab) colorBy(metric string) {
	p.t.Helper()
	p.focus("#metric [value=" + metric + "]")
	p.keys(" ")
}

func (p *tab) resize(width int64) {
	p.t.Helper()
	p.do(chromedp.EmulateViewport(width, 800))
	p.await("innerWidth === args[0]", width)
	p.settle()
}

func (p *tab) preferScheme(scheme string) {
	p.t.Helper()
	_, err := chromedp.Call(p.ctx, emulation.SetEmulatedMedia,
		emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}}})
	require.NoError(p.t, err)
}

// settle waits until the page has reacted to its size and has been painted.
func (p *tab) settle() {
	p.t.Helper()
	p.await("await new Promise(done => requestAnimationFrame(() => requestAnimationFrame(done)))")
}

// requireFit checks that nothing sticks out of the window or its card, at the narrowest width of each layout.
func (p *tab) requireFit(name string) {
	p.t.Helper()
	for _, width := range []int64{1101, 601, 360} {
		p.resize(width)
		require.Empty(p.t, value[[]string](p, "$$('html, .card, #shards').filter(e => e.scrollWidth > e.clientWidth).map(e => e.id || e.className || e.tagName)"),
			"these overflow at %d px", width)
	}
	p.screenshot(name + "-narrow")
	p.resize(1280)
}

// requireNoMarkup checks that no name has become an element.
func (p *tab) requireNoMarkup() {
	p.t.Helper()
	require.Zero(p.t, p.count("body u, img[onerror]"))
}

// markup returns a name that would add elements if it were parsed as HTML. Redis allows no spaces in most names.
func markup(name string) string { return "<u>" + name + "</u><img/src=x/onerror=alert(1)>" }

func (p *tab) screenshot(name string) {
	p.t.Helper()
	dir := os.Getenv("SCREENSHOTS")
	if dir == "" {
		return
	}
	p.settle()
	image, err := run(p, chromedp.FullScreenshot(100))
	require.NoError(p.t, err)
	require.NoError(p.t, os.MkdirAll(dir, 0o755))
	require.NoError(p.t, os.WriteFile(filepath.Join(dir, name+".png"), image, 0o644))
}
