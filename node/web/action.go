package web

import (
	"context"
	"errors"
	"net/http"
	"net/url"
)

// staleNotice is shown in place of an action whose form was repeated or out of date.
const staleNotice = "That form was already sent or out of date, so it changed nothing. This page shows the present state."

// action applies a posted form, and returns the address of the page to show next.
type action func(context.Context, request) (next string, err error)

// change serves the forms of a page. If the action fails with [errRejected] or [errStale], the page is shown
// again with the reason, and with what the user has typed.
//
// A form's field "question" has the parameters of the page that it was on, so that an action does not discard them.
func (s *site) change(section string, load loader, apply action) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if err := r.ParseForm(); err != nil {
			s.respond(w, r, section, nil, explain(invalid("cannot read the form: %w", err), section))
			return
		}
		question, _ := url.ParseQuery(r.PostForm.Get("question")) // the readable part will do
		if name := r.PostForm.Get("name"); name != "" {
			question.Set("name", name)
		}
		req := request{query: query{question}, posted: &form{values: r.PostForm}}
		next, err := apply(r.Context(), req)
		var p *page
		switch {
		case err == nil:
			redirect(w, next)
			return
		case errors.Is(err, errStale):
			req.posted = &form{}
			p = s.load(r.Context(), &req, load)
			p.status, p.Alert = http.StatusConflict, staleNotice
		case errors.Is(err, errRejected):
			p = s.load(r.Context(), &req, load)
			p.status = http.StatusBadRequest
		default:
			p = explain(err, next)
		}
		p.Frozen = true // an update would replace the reason
		s.respond(w, r, section, req.status, p)
	}
}

func unknownAction(name string) error { return invalid("unknown action %.20q", name) }

func redirect(w http.ResponseWriter, page string) {
	w.Header().Set("Location", page) // relative; http.Redirect would resolve it without the site's prefix
	w.WriteHeader(http.StatusSeeOther)
}
