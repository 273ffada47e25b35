package share

import (
	"fmt"
	"maps"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/internal/jsonfile"
	"github.com/karasu-project/karasu/node/internal/users"
)

// userShare divides a site's quota: a user may hold up to 1/4 of what is still free. The first user can thus
// take a fifth of the whole, and each leaves something for those who come later. This is the dynamic threshold
// with which switches share a buffer among queues.
const userShare = 4

// slotUsers has the user of each published record, by topic and key. It is stored, because a retraction
// counts against the quota long after its runs have been deleted.
type slotUsers map[string]users.User

func (s slot) String() string { return s.topic.String() + " " + s.key }

// usage is a part of a quota.
type usage struct {
	records, bytes int
	topics         map[model.Topic]bool
}

func (u *usage) add(t model.Topic, records, bytes int) {
	if u.topics == nil {
		u.topics = map[model.Topic]bool{}
	}
	u.records, u.bytes, u.topics[t] = u.records+records, u.bytes+bytes, true
}

// loadUsers reads [Quota.UsersFile] on its first successful call.
func (q *Quota) loadUsers() error {
	if q.users != nil {
		return nil
	}
	stored := slotUsers{}
	if err := jsonfile.Read(q.UsersFile, &stored); err != nil {
		return err
	}
	q.users = stored
	return nil
}

// saveUsers stores whose the stored and the admitted records are, if that has changed.
func (b *budget) saveUsers() error {
	if b.quota == nil || maps.Equal(b.users, b.quota.users) {
		return nil
	}
	if b.quota.UsersFile != "" {
		if err := jsonfile.Write(b.quota.UsersFile, b.users); err != nil {
			return fmt.Errorf("save the users' shares of the quota: %w", err)
		}
	}
	b.quota.users = maps.Clone(b.users)
	return nil
}

// charge counts a record against a user's share, unless it is counted already.
func (b *budget) charge(user users.User, s slot, bytes int) {
	if user == users.Operator || b.users[s.String()] != "" {
		return
	}
	if b.byUser[user] == nil {
		b.byUser[user] = new(usage)
	}
	b.users[s.String()] = user
	b.byUser[user].add(s.topic, 1, bytes)
}

// exceedsShare reports whether a new record for d would take more than its user's share. A record about a
// whole topic must not open one that was refused to its users.
func (b *budget) exceedsShare(d *Draft) bool {
	if d.subject == nil {
		return b.refused[d.Topic] && !b.topics[d.Topic]
	}
	held := b.byUser[users.Of(d.Job())]
	if held == nil {
		return false
	}
	exceeds := func(own, all, limit int) bool { return userShare*own >= limit-all }
	tooManyTopics := !b.topics[d.Topic] && exceeds(len(held.topics), len(b.topics), b.quota.Topics)
	tooManyRecords := !b.occupied[d.slot()] && exceeds(held.records, b.records, b.quota.Records)
	return tooManyTopics || tooManyRecords || exceeds(held.bytes, b.bytes, b.quota.Bytes)
}
