// Package browse summarises the commons for people. It only reads stored records, and its figures
// feed no advice.
package browse

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/node/network/exchange"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

const (
	maxOverviewOrganisations = 100
	// overviewAge limits how often strangers can make a node count its records.
	overviewAge = 2 * time.Second
)

// Overview describes a commons to newcomers. It is safe for concurrent use.
type Overview struct {
	Commons *commons.DB
	// Disclosure returns which topics and organisations may be named.
	Disclosure func() exchange.Disclosure

	mu      sync.Mutex
	encoded []byte
	counted time.Time
}

// Encoded returns a [karasuv1.CommunityOverview]. The caller must not modify it.
func (o *Overview) Encoded() ([]byte, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if time.Since(o.counted) < overviewAge {
		return o.encoded, nil
	}
	encoded, err := proto.Marshal(o.count())
	if err != nil {
		return nil, err
	}
	o.encoded, o.counted = encoded, time.Now()
	return encoded, nil
}

func (o *Overview) count() *karasuv1.CommunityOverview {
	var organisations []*karasuv1.CommunityOrganisation
	disclosure := o.Disclosure()
	for id, author := range o.Commons.Authors() {
		if author.Usable > 0 && disclosure.NamesAuthor(id) {
			organisations = append(organisations, &karasuv1.CommunityOrganisation{Name: author.Organisation, Records: uint32(author.Usable)})
		}
	}
	slices.SortFunc(organisations, func(a, b *karasuv1.CommunityOrganisation) int {
		return cmp.Or(cmp.Compare(b.GetRecords(), a.GetRecords()), cmp.Compare(a.GetName(), b.GetName()))
	})
	var topics []*karasuv1.CommunityTopic
	var records uint64
	for _, s := range o.Commons.Served() {
		if !disclosure.NamesTopic(s.Topic) {
			continue
		}
		records += uint64(s.Records)
		topics = append(topics, &karasuv1.CommunityTopic{Name: s.Topic.String(), Organisations: uint32(s.Organisations), Records: uint32(s.Records)})
	}
	slices.SortStableFunc(topics, func(a, b *karasuv1.CommunityTopic) int {
		return cmp.Compare(b.GetOrganisations(), a.GetOrganisations())
	})
	return &karasuv1.CommunityOverview{
		Organisations: first(organisations, maxOverviewOrganisations), TotalOrganisations: uint32(len(organisations)),
		Topics: first(topics, commons.MaxServed), TotalTopics: uint32(len(topics)), TotalRecords: records,
	}
}

func first[T any](list []T, n int) []T { return list[:min(len(list), n)] }
