package web

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/karasu-project/karasu/node/base/statefile"
)

const (
	loginLife = 7 * 24 * time.Hour
	// maxLoginsPerToken bounds the file. A further login ends the token's oldest, and none of another token.
	maxLoginsPerToken = 100
)

// login is a browser's session on the shared page.
type login struct {
	// Cookie is the SHA-256 of the cookie's value, so the file holds no credential.
	Cookie string `json:"cookie"`
	// Token is the name of the token.
	Token   string    `json:"token"`
	Expires time.Time `json:"expires"`
}

// logins are those that have not ended. A cookie is valid only while it is listed, so a copy of it ends with
// the logout. It is safe for concurrent use.
type logins struct {
	file string

	mu sync.Mutex
	// open is ordered by age, oldest first.
	open []login
}

func digest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:])
}

func (l *logins) has(cookie string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	wanted := digest(cookie)
	return slices.ContainsFunc(l.open, func(x login) bool { return x.Cookie == wanted && time.Now().Before(x.Expires) })
}

func (l *logins) begin(cookie, token string) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.open = slices.DeleteFunc(l.open, func(x login) bool { return time.Now().After(x.Expires) })
	others := slices.DeleteFunc(slices.Clone(l.open), func(x login) bool { return x.Token == token })
	if len(l.open)-len(others) >= maxLoginsPerToken {
		oldest := slices.IndexFunc(l.open, func(x login) bool { return x.Token == token })
		l.open = slices.Delete(l.open, oldest, oldest+1)
	}
	l.open = append(l.open, login{digest(cookie), token, time.Now().Add(loginLife)})
	return l.save()
}

// end writes nothing for an unknown cookie, since anyone can send one.
func (l *logins) end(cookie string) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	wanted := digest(cookie)
	at := slices.IndexFunc(l.open, func(x login) bool { return x.Cookie == wanted })
	if at < 0 {
		return nil
	}
	l.open = slices.Delete(l.open, at, at+1)
	return l.save()
}

func (l *logins) save() error {
	if err := statefile.WriteJSON(l.file, l.open); err != nil {
		return fmt.Errorf("save the logins: %w", err)
	}
	return nil
}
