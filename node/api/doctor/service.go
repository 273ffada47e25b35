package doctor

import (
	"time"

	"github.com/dustin/go-humanize/english"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// expiryWarning is how long before its expiry a credential is reported.
const expiryWarning = 14 * 24 * time.Hour

// Credential is a token or certificate that expires.
type Credential struct {
	// Kind is "token" or "certificate".
	Kind, Name string
	Expires    time.Time
	// Essential reports that jobs or peers depend on it.
	Essential bool
	// OfUser reports that Name is that of a site's user.
	OfUser bool
}

func (c *checks) credentials(all []Credential) {
	for _, x := range all {
		advice, when := "replace the files of "+x.Name+".tls_cert and tls_key; no restart is needed", x.Expires.UTC().Format("2006-01-02 15:04 MST")
		if x.Kind == "token" {
			advice = "give its users a new token, then run: karasu token revoke " + x.Name
		}
		switch left := time.Until(x.Expires); {
		case left <= 0 && x.Essential:
			c.fail(x.Kind, advice, "%s expired on %s", x.Name, when)
		case left <= 0:
			c.warn(x.Kind, advice, "%s expired on %s", x.Name, when)
		case left < expiryWarning:
			c.warn(x.Kind, advice, "%s expires on %s", x.Name, when)
		case x.Essential:
			c.ok(x.Kind, "%s is valid until %s", x.Name, when)
		}
	}
}

func (c *checks) watches(folders []*karasuv1.WatchedFolder) {
	const name = "watch"
	for _, f := range folders {
		switch {
		case f.GetProblem() != "":
			c.fail(name, "check the path and the daemon's access to it; the watch resumes by itself", "%s: %s", f.GetPath(), f.GetProblem())
		case f.GetUnreadable() > 0:
			c.warn(name, "the daemon's log names them", "%s: %s cannot be imported", f.GetPath(), english.Plural(int(f.GetUnreadable()), "file", "files"))
		default:
			c.ok(name, "%s: %d imported since the start", f.GetPath(), f.GetImported())
		}
	}
}
