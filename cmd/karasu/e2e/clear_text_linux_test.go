package e2e

import (
	"strings"
	"testing"
)

func TestATokenForPlainHTTPNeedsConsent(t *testing.T) {
	t.Parallel()
	server, users := linkedHosts(t)
	site, client := server.person("site"), users.person("client")
	site.must("init", "--org", "uni", "--local", "--listen", "/ip4/127.0.0.1/tcp/0")
	site.editConfig("[api]\n", "[api]\nplain_http = true\n")
	site.start()

	// This token would enable the API.
	site.types("token create ada --scope user", "", 1, "plain_http = false", "api.url", "add --yes")
	site.types("token create ada --scope user", "n\n", 1, "no token was created")
	site.types("token list", "", 0, "No named tokens")
	site.types("token create ada --scope user", "y\n", 0, "karasu_user_", "login http://"+siteHost)

	site.types("token create jobs --scope report --json", "", 1, "no token was created")
	token := strings.TrimSpace(site.must("token", "create", "operator", "--scope", "admin", "--yes"))
	remote := client.with("KARASU_API=http://" + siteHost + ":7747").with("KARASU_TOKEN=" + token)
	remote.types("token create jobs --scope report", "", 1, "no token was created")

	site.stop()
	site.editConfig("[api]\n", "[api]\nurl = 'https://karasu.test'\n")
	site.start()
	site.types("token create jobs --scope report", "", 0, "login https://karasu.test")
	remote.types("status", "", 0, "uni")
}

func TestALoginThroughAForwardedAddressNamesTheSetting(t *testing.T) {
	t.Parallel()
	server, users := linkedHosts(t)
	site, ada := server.person("site"), users.person("ada")
	site.must("init", "--org", "uni", "--local", "--listen", "/ip4/127.0.0.1/tcp/0")
	site.start()
	token, login := site.issue("ada")
	const forwarded = "10.80.1.2:7700"
	users.wiretap(forwarded)
	login = strings.Replace(login, siteHost+":7747", forwarded, 1)
	ada.types(login, token+"\n", 1, "set api.url")

	site.stop()
	site.editConfig("[api]\n", "[api]\nurl = 'https://"+forwarded+"'\n")
	site.start()
	ada.types(login, token+"\n", 0, "Logged in to uni as ada")
}
