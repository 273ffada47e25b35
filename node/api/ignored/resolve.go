package ignored

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/api"
	"github.com/karasu-project/karasu/node/base/users"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

const (
	// minDigits is how many digits of a pseudonym `karasu topics show` prints.
	minDigits = 8
	// maxListed limits the alternatives that an error lists.
	maxListed = 5
)

// resolve finds the organisation and the workload that a request names. It searches the list as well as the
// commons, because the records of an entry may have been deleted.
func (s *Service) resolve(ctx context.Context, req *karasuv1.IgnoreRequest) (entry, error) {
	if req.GetUser() != "" {
		return s.resolveUser(ctx, req)
	}
	e, err := s.resolveOrganisation(strings.TrimSpace(req.GetOrganisation()), req.GetUndo())
	if err != nil || req.GetWorkload() == "" {
		return e, err
	}
	e.Workload, e.Topic, err = s.resolveWorkload(e.Organisation, strings.ToLower(strings.TrimSpace(req.GetWorkload())))
	return e, err
}

// resolveUser rejects a name that the site does not know, which is probably misspelt.
func (s *Service) resolveUser(ctx context.Context, req *karasuv1.IgnoreRequest) (entry, error) {
	e := entry{User: users.User(req.GetUser())}
	if req.GetOrganisation() != "" || req.GetWorkload() != "" || req.GetStopForwarding() {
		return e, api.Invalid("a user cannot be combined with an organisation, a workload or stop_forwarding")
	}
	if s.find(e) >= 0 || req.GetUndo() {
		return e, nil
	}
	known, err := s.opts.IsUser(ctx, e.User)
	if err == nil && !known {
		err = api.Invalid("no user %q has a token or a job; karasu token list lists the users", model.Clip(req.GetUser()))
	}
	return e, err
}

// resolveOrganisation accepts an id or a name. An undo looks names up in the list only, where they stay the
// same when their authors change them.
func (s *Service) resolveOrganisation(text string, undo bool) (entry, error) {
	if text == "" {
		return entry{}, api.Invalid("give an organisation's name or id; karasu peers lists them")
	}
	names := make(map[peer.ID]string)
	for _, e := range s.inForce() {
		if e.User == "" && names[e.Organisation] == "" {
			names[e.Organisation] = e.Name
		}
	}
	if !undo {
		for id, author := range s.opts.Commons.Authors() {
			names[id] = author.Organisation
		}
	}
	if id, err := peer.Decode(text); err == nil {
		if _, known := names[id]; !known {
			id = s.opts.OrganisationOf(id) // `karasu peers` prints the ids of hosts
		}
		return entry{Organisation: id, Name: names[id]}, nil
	}
	maps.DeleteFunc(names, func(_ peer.ID, name string) bool { return !strings.EqualFold(name, text) })
	ids := slices.Sorted(maps.Keys(names))
	switch {
	case len(ids) == 1:
		return entry{Organisation: ids[0], Name: names[ids[0]]}, nil
	case len(ids) > 1:
		return entry{}, api.Invalid("%d organisations call themselves %q; give an id, such as one of %v", len(ids), model.Clip(text), ids[:min(len(ids), maxListed)])
	case undo:
		return entry{}, api.Invalid("there is no entry for %q; karasu peers ignore lists the entries", model.Clip(text))
	}
	return entry{}, api.Invalid("no organisation is called %q; karasu peers lists names and ids", model.Clip(text))
}

// resolveWorkload returns the pseudonym and the topic of the author's workload that starts with digits.
func (s *Service) resolveWorkload(author peer.ID, digits string) (pseudonym, topic string, err error) {
	if len(digits) < minDigits {
		return "", "", api.Invalid("give at least %d digits of the workload, as karasu topics show prints them: %q", minDigits, digits)
	}
	topics := make(map[string]string) // by pseudonym
	for _, h := range s.runData(author) {
		candidate, _, _ := strings.Cut(h.Key, "/")
		if h.Key == commons.SummaryKey(candidate) || h.Key == commons.ModelKey(candidate) {
			topics[candidate] = h.Topic.String()
		}
	}
	for _, e := range s.inForce() {
		if e.Organisation == author {
			topics[e.Workload] = e.Topic
		}
	}
	maps.DeleteFunc(topics, func(candidate, _ string) bool { return !strings.HasPrefix(candidate, digits) })
	found := slices.Sorted(maps.Keys(topics))
	switch len(found) {
	case 0:
		return "", "", api.Invalid("no workload %q of this organisation is stored; see the keys in: karasu records list --author %s", model.Clip(digits), author)
	case 1:
		return found[0], topics[found[0]], nil
	}
	return "", "", api.Invalid("%d workloads start with %q; give more digits, such as one of %v", len(found), digits, found[:min(len(found), maxListed)])
}
