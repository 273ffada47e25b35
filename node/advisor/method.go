package advisor

import (
	"fmt"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/optimizer/search"
)

// DefaultMethod is used where a search names none.
const DefaultMethod = "evidence"

// methods are the search methods that a request can name, the default first.
type methods []search.Method

// newMethods returns the built-in methods, followed by further ones.
func newMethods(further []search.Method) (methods, error) {
	var all methods
	for _, name := range search.Names() {
		m, err := search.New(name)
		if err != nil {
			return nil, err
		}
		all = append(all, m)
	}
	for _, m := range further {
		if _, err := all.named(m.Name()); err == nil {
			return nil, badInput("method", fmt.Sprintf("%q is registered twice", m.Name()))
		}
		all = append(all, m)
	}
	return all, nil
}

func (all methods) named(name string) (search.Method, error) {
	if i := slices.IndexFunc(all, func(m search.Method) bool { return m.Name() == name }); i >= 0 {
		return all[i], nil
	}
	names := make([]string, len(all))
	for i, m := range all {
		names[i] = m.Name()
	}
	return nil, badInput("method", fmt.Sprintf("must be one of %s: %q", strings.Join(names, ", "), name))
}

// capabilities returns what the request's method supports.
func (r request) capabilities() search.Capabilities { return search.CapabilitiesOf(r.method) }
