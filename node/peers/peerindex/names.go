package peerindex

import (
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/search"
)

// Named returns peers' jobs as a job on an infrastructure sees them. A hidden machine type gets its public name
// if it is on that infrastructure, and the catalog recognises it. The given jobs are not modified.
func (x *Index) Named(jobs []search.Support, infrastructure string) []search.Support {
	named := slices.Clone(jobs)
	for i := range named {
		if s := &named[i].Summary; s.Topic.Infrastructure == infrastructure && hasPublicNames(s) {
			s.Points = x.namedPoints(s)
		}
	}
	return named
}

func hasPublicNames(s *model.Summary) bool {
	return slices.ContainsFunc(s.Points, func(p model.Point) bool { return p.PublicName != "" })
}

// namedPoints ignores all names of a summary that gives two points the same configuration.
func (x *Index) namedPoints(s *model.Summary) []model.Point {
	points, seen := slices.Clone(s.Points), map[model.Configuration]bool{}
	for i := range points {
		p := &points[i]
		if m, ok := x.sources.Catalog.Recognise(s.Topic.Infrastructure, p.PublicName, p.Resources); ok {
			p.Configuration.MachineType, p.Resources = m.Name, m.Resources
		}
		if seen[p.Configuration] {
			return s.Points
		}
		seen[p.Configuration] = true
	}
	search.SortPoints(points)
	return points
}

// infrastructuresWithNames returns those on which some job has a public name.
func infrastructuresWithNames(jobs []search.Support) map[string]bool {
	found := map[string]bool{}
	for i := range jobs {
		if s := &jobs[i].Summary; hasPublicNames(s) {
			found[s.Topic.Infrastructure] = true
		}
	}
	return found
}
