package web_test

import (
	"bufio"
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"
)

// patience bounds every wait. Only failing tests reach it.
const patience = time.Minute

// phoneWidth is that of the browser, in pixels.
const phoneWidth = 390

type object = map[string]any

// browser drives one tab of headless Chromium with the DevTools protocol over a pipe.
type browser struct {
	t           *testing.T
	send, reply *os.File
	reader      *bufio.Reader
	session     string
	lastID      int
	// console holds errors, warnings and uncaught exceptions.
	console []string
}

func startBrowser(t *testing.T) *browser {
	t.Helper()
	if testing.Short() {
		t.Skip("browser tests do not run with -short")
	}
	path, err := exec.LookPath(cmp.Or(os.Getenv("KARASU_BROWSER"), "chromium"))
	if err != nil && os.Getenv("KARASU_REQUIRE_BROWSER") == "" {
		t.Skipf("install chromium or set KARASU_BROWSER: %v", err)
	}
	must(t, err)
	// Not t.TempDir: Chromium's child processes may still write while it is removed.
	profile, err := os.MkdirTemp("", "karasu-chromium-")
	must(t, err)
	cmd := exec.Command(path, "--headless", "--remote-debugging-pipe", "--user-data-dir="+profile, "--no-first-run", "--no-startup-window",
		"--disable-gpu", "--disable-dev-shm-usage", "--disable-extensions", "--disable-features=BackForwardCache",
		"--disable-quic", "--disable-background-networking", "--disable-component-update", "--disable-sync",
		"--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1")
	if os.Geteuid() == 0 {
		cmd.Args = append(cmd.Args, "--no-sandbox")
	}
	in, send, err := os.Pipe()
	must(t, err)
	reply, out, err := os.Pipe()
	must(t, err)
	cmd.ExtraFiles = []*os.File{in, out}
	must(t, cmd.Start())
	_, _ = in.Close(), out.Close()
	t.Cleanup(func() {
		_, _ = send.Close(), reply.Close() // Chromium exits when its pipe closes
		defer time.AfterFunc(10*time.Second, func() { _ = cmd.Process.Kill() }).Stop()
		_, _ = cmd.Wait(), os.RemoveAll(profile)
	})
	b := &browser{t: t, send: send, reply: reply, reader: bufio.NewReader(reply)}
	target := b.do("Target.createTarget", object{"url": "about:blank"}).TargetID
	b.do("Browser.grantPermissions", object{"permissions": []string{"clipboardReadWrite", "clipboardSanitizedWrite"}})
	b.session = b.do("Target.attachToTarget", object{"targetId": target, "flatten": true}).SessionID
	b.do("Log.enable", object{})
	b.do("Runtime.enable", object{})
	b.do("Emulation.setFocusEmulationEnabled", object{"enabled": true})
	b.do("Emulation.setDeviceMetricsOverride", object{"width": phoneWidth, "height": 700, "deviceScaleFactor": 1, "mobile": false})
	return b
}

type cookie struct{ Name, Value string }

// result has the fields of protocol results that the tests read.
type result struct {
	TargetID, SessionID, Data string
	Result                    struct{ Value any }
	Cookies                   []cookie
}

func (b *browser) try(method string, params object) (result, error) {
	b.t.Helper()
	b.lastID++
	request, err := json.Marshal(object{"id": b.lastID, "method": method, "params": params, "sessionId": b.session})
	must(b.t, err)
	_, err = b.send.Write(append(request, 0))
	must(b.t, err)
	must(b.t, b.reply.SetReadDeadline(time.Now().Add(patience)))
	for {
		raw, err := b.reader.ReadBytes(0)
		must(b.t, err)
		var m struct {
			ID            int
			Method        string
			Params, Error json.RawMessage
			Result        result
		}
		must(b.t, json.Unmarshal(raw[:len(raw)-1], &m))
		switch {
		case m.ID == b.lastID && m.Error != nil:
			return result{}, fmt.Errorf("%s: %s", method, m.Error)
		case m.ID == b.lastID:
			return m.Result, nil
		case strings.Contains(string(m.Params), `"level":"verbose"`): // reports of slow handlers
		case m.Method == "Log.entryAdded", m.Method == "Runtime.consoleAPICalled", m.Method == "Runtime.exceptionThrown":
			b.console = append(b.console, string(m.Params))
		}
	}
}

func (b *browser) do(method string, params object) result {
	b.t.Helper()
	r, err := b.try(method, params)
	must(b.t, err)
	return r
}

// eval returns the value of an expression, in which $ is querySelector. It returns nil if the
// expression throws or the page is navigating.
func (b *browser) eval(format string, args ...any) any {
	b.t.Helper()
	expression := "(async $ => (" + fmt.Sprintf(format, args...) + "))(s => document.querySelector(s)).catch(() => null)"
	r, _ := b.try("Runtime.evaluate", object{"expression": expression, "returnByValue": true, "awaitPromise": true})
	return r.Result.Value
}

// await waits until an expression is true.
func (b *browser) await(format string, args ...any) {
	b.t.Helper()
	condition := fmt.Sprintf(format, args...)
	for deadline := time.Now().Add(patience); b.eval("Boolean(%s)", condition) != true; time.Sleep(50 * time.Millisecond) {
		if time.Now().After(deadline) {
			b.t.Fatalf("never true: %s\n%.3000v\nconsole: %v", condition, b.eval("document.body.innerText"), b.console)
		}
	}
}

// see waits until an element shows all of the texts.
func (b *browser) see(selector string, texts ...string) {
	b.t.Helper()
	for _, text := range texts {
		b.await("$(%q).innerText.includes(%q)", selector, text)
	}
}

// navigate waits for the page that an action leads to, and checks what holds for every page.
func (b *browser) navigate(action func()) {
	b.t.Helper()
	b.eval("window.previous = true")
	action()
	b.await("!window.previous && document.readyState === 'complete' && !$('[data-pending]')")
	for problem, condition := range map[string]string{
		"has no heading":             "!$('h1')",
		"treats a name as markup":    "$('img')",
		"is wider than a phone":      "document.documentElement.scrollWidth > innerWidth",
		"has a table that scrolls":   "[...document.querySelectorAll('.scroll:has(table)')].some(e => e.scrollWidth > e.clientWidth + 1)",
		"has a field without label":  "[...document.querySelectorAll('select, input:not([type=hidden])')].some(e => !e.labels.length && !e.ariaLabel)",
		"loads from another address": "performance.getEntriesByType('resource').some(e => !e.name.startsWith(location.origin))",
	} {
		if b.eval("Boolean(%s)", condition) != false {
			b.t.Errorf("%v %s", b.eval("location.href"), problem)
		}
	}
}

func (b *browser) back() {
	b.t.Helper()
	b.navigate(func() { b.eval("history.back()") })
}

func (b *browser) reload() {
	b.t.Helper()
	b.navigate(func() { b.do("Page.reload", object{}) })
}

// click presses the mouse on an element. count is 2 for the second half of a double click.
func (b *browser) click(selector string, count int) {
	b.t.Helper()
	b.await("$(%q)", selector)
	at, _ := b.eval("(e => (e.scrollIntoView({block: 'center'}), e.getBoundingClientRect()))($(%q)).toJSON()", selector).(object)
	left, _ := at["left"].(float64)
	top, _ := at["top"].(float64)
	for _, event := range []string{"mousePressed", "mouseReleased"} {
		b.do("Input.dispatchMouseEvent", object{"type": event, "x": left + 8, "y": top + 8, "button": "left", "clickCount": count})
	}
}

// lacks fails if an element shows one of the texts.
func (b *browser) lacks(selector string, texts ...string) {
	b.t.Helper()
	shown, isThere := b.eval("$(%q).innerText", selector).(string)
	for _, text := range texts {
		if !isThere || strings.Contains(shown, text) {
			b.t.Errorf("%s is missing or shows %q:\n%s", selector, text, shown)
		}
	}
}

func (b *browser) open(url string) {
	b.t.Helper()
	b.navigate(func() { b.do("Page.navigate", object{"url": url}) })
}

// activate focuses the visible link or button with a label and presses Enter.
func (b *browser) activate(label string) {
	b.t.Helper()
	b.await(`[...document.querySelectorAll('a, button, summary')].some(e =>
		(e.ariaLabel ?? e.textContent.trim()) === %q && (e.focus(), document.activeElement === e))`, label)
	b.do("Input.dispatchKeyEvent", object{"type": "keyDown", "key": "Enter", "text": "\r", "windowsVirtualKeyCode": 13})
}

// follow activates controls that each load a page.
func (b *browser) follow(labels ...string) {
	b.t.Helper()
	for _, label := range labels {
		b.navigate(func() { b.activate(label) })
	}
}

func (b *browser) fill(field, value string) {
	b.t.Helper()
	b.await("(e => (e.focus(), e.value = %[2]q, e.value === %[2]q))($('[name=%[1]s]'))", field, value)
}

// run runs a subtest. The console may only report requests that failed with one of the statuses.
func (b *browser) run(name string, test func(*testing.T, *browser), statuses ...int) {
	parent := b.t
	defer func() { b.t, b.console = parent, nil }()
	parent.Run(name, func(t *testing.T) {
		b.t = t
		test(t, b)
		b.do("Page.navigate", object{"url": "about:blank"})
		for _, entry := range b.console {
			if !slices.ContainsFunc(statuses, func(status int) bool { return strings.Contains(entry, fmt.Sprint("with a status of ", status)) }) {
				t.Errorf("console: %s", entry)
			}
		}
	})
}
