package share

import (
	"fmt"
	"maps"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/base/statefile"
	"github.com/karasu-project/karasu/node/base/users"
)

// userShare divides a site's quota: a user may hold up to 1/4 of what is still free. The first user can thus
// take a fifth of the whole, and each leaves something for those who come later. This is the dynamic threshold
// with which switches share a buffer among queues.
const userShare = 4

// slotUsers has the user of each published record and retraction.
type slotUsers map[slot]users.User

// formerSlot is an entry of [Quota.UsersFile]. A retraction counts against the quota long after its runs have
// been deleted, and then nothing else says whose it is.
type formerSlot struct {
	Topic string     `json:"topic"`
	Key   string     `json:"key"`
	User  users.User `json:"user"`
}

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
	var stored []formerSlot
	if err := statefile.ReadJSON(q.UsersFile, &stored); err != nil {
		return err
	}
	former := slotUsers{}
	for _, s := range stored {
		topic, err := model.ParseTopic(s.Topic)
		if err != nil {
			return fmt.Errorf("%s: %w; correct or delete the file", q.UsersFile, err)
		}
		former[slot{topic, s.Key}] = s.User
	}
	q.users, q.saved = former, former
	return nil
}

// saveUsers keeps whose the stored and the admitted records are, and stores that of those without a draft.
func (b *budget) saveUsers() error {
	q := b.quota
	if q == nil {
		return nil
	}
	q.users = b.users
	former := slotUsers{}
	for s, user := range b.users {
		if !b.drafted[s] {
			former[s] = user
		}
	}
	if q.UsersFile == "" || maps.Equal(former, q.saved) {
		return nil
	}
	stored := []formerSlot{}
	for _, s := range slices.SortedFunc(maps.Keys(former), slot.compare) {
		stored = append(stored, formerSlot{s.topic.String(), s.key, former[s]})
	}
	if err := statefile.WriteJSON(q.UsersFile, stored); err != nil {
		return fmt.Errorf("save the users' shares of the quota: %w", err)
	}
	q.saved = former
	return nil
}

// charge counts a record against a user's share, unless it is counted already.
func (b *budget) charge(user users.User, s slot, bytes int) {
	if user == users.Operator || b.users[s] != "" {
		return
	}
	if b.byUser[user] == nil {
		b.byUser[user] = new(usage)
	}
	b.users[s] = user
	b.byUser[user].add(s.topic, 1, bytes)
}

func (b *budget) chargeDraft(d *Draft, bytes int) {
	if user := users.Of(d.Job()); user != users.Operator {
		b.drafted[d.slot()] = true
		b.charge(user, d.slot(), bytes)
	}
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
