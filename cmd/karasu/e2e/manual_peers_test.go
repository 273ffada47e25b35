package e2e

import (
	"bufio"
	"io"
	"net/http"
	"net/http/cookiejar"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// afterTutorialSearch runs the tutorial up to globex's search, and returns globex with the command of that search.
func afterTutorialSearch(t *testing.T) (globex *organisation, search string) {
	t.Helper()
	var s session
	searches := 0
	for _, e := range examplesOf(readPage(t, tutorial)) {
		s.add(e)
		if strings.HasPrefix(e.commands, "karasu search run") {
			search = strings.TrimSpace(strings.TrimPrefix(e.commands, "karasu "))
			searches++
		}
		if searches == 2 {
			break
		}
	}
	s.script.WriteString(`ln -s "$KARASU_HOME" "$HOME/globex"`)
	home, err := os.Readlink(filepath.Join(s.run(t), "globex"))
	if err != nil || filepath.Base(home) != "globex" {
		t.Fatalf("the tutorial's second search is in the home %q: %v", home, err)
	}
	return &organisation{t: t, home: home, program: binary}, strings.Replace(search, "scripts/", manualRoot+"/scripts/", 1)
}

// page returns the text of one of the organisation's web pages, with a line for each row of a table.
func (o *organisation) page(address string) string {
	o.t.Helper()
	ui := exec.CommandContext(untilTestTimeout(o.t), o.program, "ui", "--home", o.home, "--no-open")
	stdout, err := ui.StdoutPipe()
	if err == nil {
		err = ui.Start()
	}
	if err != nil {
		o.t.Fatal(err)
	}
	defer func() { _, _ = ui.Process.Kill(), ui.Wait() }()
	opening, _ := bufio.NewReader(stdout).ReadString('\n')
	login := regexp.MustCompile(`http://127\.0\.0\.1:\S+`).FindString(opening)
	if login == "" {
		o.t.Fatalf("karasu ui printed %q", opening)
	}
	jar, _ := cookiejar.New(nil) // it never fails
	get := func(url string) (base, body string) {
		res, err := (&http.Client{Jar: jar}).Get(url)
		if err != nil {
			o.t.Fatal(err)
		}
		defer res.Body.Close() //nolint:errcheck // only read
		content, err := io.ReadAll(res.Body)
		if err != nil || res.StatusCode != http.StatusOK {
			o.t.Fatalf("%s: %s, %v", url, res.Status, err)
		}
		return res.Request.URL.JoinPath("..").String() + "/", string(content)
	}
	base, _ := get(login)
	_, body := get(base + address)
	text := strings.NewReplacer("\n", " ", "</tr>", "\n", "</h3>", "\n", "</p>", "\n").Replace(body)
	return regexp.MustCompile(`<[^>]*>`).ReplaceAllString(text, " ")
}

func TestAllCommandsTellOneStoryAboutAPeer(t *testing.T) {
	if testing.Short() {
		t.Skip("starts daemons")
	}
	t.Parallel()
	globex, search := afterTutorialSearch(t)
	run := func(command string) string { return globex.must(strings.Fields(command)...) }
	const newJob = "--infrastructure aws-ec2 --framework spark --algorithm kmeans --input 20GB"
	answers := []struct {
		name, text string
		// weighs is true if the answer has a table of weights, and judges if it has verdicts.
		weighs, judges bool
	}{
		{"search run", run(search), true, false},
		{"search status", run("search status --job segments --explain"), true, true},
		{"recommend", run("recommend --job segments --explain"), true, true},
		{"recommend for more input", run("recommend --job segments --input 40GB --explain"), true, true},
		{"recommend for a new job", run("recommend --job other --explain " + newJob), true, true},
		{"predict", run("predict --job segments --nodes 2 --explain"), true, false},
		{"topics show", run("topics show kmeans"), false, true},
		{"the program's page", globex.page("topic?name=aws-ec2/spark/kmeans&input=20GB&program=spark/kmeans&on=aws-ec2"), true, true},
	}
	var (
		contraryVerdict = regexp.MustCompile(`(?i)disagree|disputed|unlike|not scale like`)
		verdict         = regexp.MustCompile(`(?m)^.*\bacme\b.* agrees\b`)
		weight          = regexp.MustCompile(`(\d+%) +peer +acme|acme +(\d+%)`)
		heading         = regexp.MustCompile(`Weights of the ensemble that (.*)`)
		whyNoWeight     = regexp.MustCompile(`no weight to 1 kmeans job( of acme,)? whose runs (add nothing|predict this job.s at its usual input)`)
	)
	weightFor := map[string][]string{}
	for _, a := range answers {
		subject, share := heading.FindStringSubmatch(a.text), weight.FindStringSubmatch(a.text)
		switch {
		case contraryVerdict.MatchString(a.text):
			t.Errorf("%s doubts acme's job, which scales like globex's:\n%s", a.name, a.text)
		case a.weighs && subject == nil:
			t.Errorf("%s does not say what its weights are for:\n%s", a.name, a.text)
		case a.weighs && share == nil:
			if !whyNoWeight.MatchString(a.text) {
				t.Errorf("%s gives acme no weight, and does not say why:\n%s", a.name, a.text)
			}
		case a.judges && !verdict.MatchString(a.text):
			t.Errorf("%s does not say that acme's job agrees:\n%s", a.name, a.text)
		case a.weighs:
			question := strings.Trim(subject[1], ": ")
			weightFor[question] = append(weightFor[question], share[1]+share[2])
		}
	}
	for _, question := range []string{"chooses the trials", "chooses the first size"} {
		if shares := weightFor[question]; len(shares) != 2 || len(slices.Compact(slices.Clone(shares))) != 1 {
			t.Errorf("in the ensemble that %s, acme has the weights %v; want two equal ones", question, shares)
		}
	}
}
