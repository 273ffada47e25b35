package importer

import "slices"

// maxOpenImports bounds the imports whose names are still provisional. Nothing marks an import's last request, so the
// one that has been silent for longest makes way for a new one.
const maxOpenImports = 32

// earlierJobs holds, by origin, the earlier job of each run that one import has placed or moved, which is empty for a
// new run. The store does not know this.
type earlierJobs map[string]string

type openImport struct {
	id     string
	before earlierJobs
}

// openImports lists the imports that may continue, most recently used last. Clients that give their imports no
// identity share the one with the empty id.
type openImports []openImport

// enter returns what the import of a request has done so far.
func (all *openImports) enter(id string, isContinued bool) earlierJobs {
	entered := openImport{id, earlierJobs{}}
	if at := slices.IndexFunc(*all, func(other openImport) bool { return other.id == id }); at >= 0 {
		if isContinued {
			entered = (*all)[at]
		}
		*all = slices.Delete(*all, at, at+1)
	}
	if len(*all) == maxOpenImports {
		*all = slices.Delete(*all, 0, 1)
	}
	*all = append(*all, entered)
	return entered.before
}
