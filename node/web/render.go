package web

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"embed"
	"encoding/base64"
	"fmt"
	"html/template"
	"net/http"
	"strings"
	"sync"
)

var (
	//go:embed templates
	templateFiles embed.FS
	//go:embed assets/style.css
	styleSheet string
	//go:embed assets/controls.js
	controlsScript string
	//go:embed assets/live.js
	liveScript string
)

var templates = sync.OnceValue(func() *template.Template {
	return template.Must(template.New("").Funcs(formats()).ParseFS(templateFiles, "templates/*.html"))
})

// inlinePolicy is the content security policy that allows only the embedded styles and scripts.
var inlinePolicy = sync.OnceValue(func() string {
	hash := func(s string) string {
		sum := sha256.Sum256([]byte(strings.ReplaceAll(s, "\r\n", "\n"))) // as the browser parses it
		return "'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "'"
	}
	return fmt.Sprintf("default-src 'none'; base-uri 'none'; img-src data:; style-src %s; script-src %s %s",
		hash(styleSheet), hash(controlsScript), hash(liveScript))
})

// page is a view with the frame around it.
type page struct {
	Title string
	// Section is the current entry of the navigation; without one there is no navigation.
	Section              string
	Organisation, Notice string
	Organisations        []choice
	// Visitor is nil unless the page is shared.
	Visitor *visitor
	// ReadOnly reports that the token allows no action, so none is offered.
	ReadOnly bool
	// Alert says why an action has changed nothing.
	Alert string
	// Held reports that sharing is on hold after a restore.
	Held bool
	// RetractionsPending reports that some retractions have reached no peer.
	RetractionsPending bool
	// Frozen pages do not update themselves.
	Frozen bool

	template string
	view     any
	// status is the HTTP status; 0 is OK.
	status int
}

// choice is a link or an option of a menu.
type choice struct {
	Label, Value string
	Selected     bool
}

func (p *page) render() ([]byte, error) {
	var body, out bytes.Buffer
	if err := templates().ExecuteTemplate(&body, p.template, p.view); err != nil {
		return nil, err
	}
	//nolint:gosec // the body was escaped above, and the rest is embedded
	frame := map[string]any{
		"Page": p, "Body": template.HTML(body.String()), "Policy": inlinePolicy(), "File": p.template == "report",
		"Style": template.CSS(styleSheet), "Controls": template.JS(controlsScript), "Live": template.JS(liveScript),
		"Sections": []string{"jobs", "programs", "training", "network", "sharing"},
	}
	err := templates().ExecuteTemplate(&out, "layout", frame)
	return out.Bytes(), err
}

func (p *page) send(w http.ResponseWriter, r *http.Request) {
	p.Visitor, _ = r.Context().Value(visitorKey{}).(*visitor)
	out, err := p.render()
	if err != nil {
		http.Error(w, "Cannot render the page: "+err.Error(), http.StatusInternalServerError)
		return
	}
	tag := fmt.Sprintf(`"%x"`, sha256.Sum256(out))
	w.Header().Set("ETag", tag)
	if p.status == 0 && r.Header.Get("If-None-Match") == tag {
		w.WriteHeader(http.StatusNotModified)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(cmp.Or(p.status, http.StatusOK))
	_, _ = w.Write(out) // fails only if the browser has gone
}
