package naming

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/lazyregexp"
)

var (
	// launcherName matches default names that shells and platforms give to any program.
	launcherName = lazyregexp.New(`(?i)^(?:|(?:py)?spark[ -]?shell|databricks shell|sparkr|sparklyr|sparksql(?:::.*)?|` +
		`livy-(?:session|batch).*|zeppelin|nativespark-.*|thrift jdbc/odbc server|spark connect server|arrow-spark|airflow-spark)$`)
	// vagueName matches names that unrelated programs often share.
	vagueName = lazyregexp.New(`(?i)^(?:my|py)?[ _-]?(?:spark)?[ _-]?(?:|app|application|job|etl|main|default|session|untitled)$`)
	// launcherClass matches main classes that run any program.
	launcherClass = lazyregexp.New(`^(?:org\.apache\.(?:spark\.(?:repl|deploy|sql)|livy|zeppelin|kyuubi)|com\.databricks|com\.amazonaws)\.`)
)

// JobName infers the recurring job of an execution from that execution alone. It is the
// application's name without dates and IDs. Where that name identifies nothing, as "Databricks
// Shell", it is the platform's job or cluster, the main class, or else the query signature.
func JobName(e model.Execution) string {
	field, value := identifier(e)
	name := stripVariable(value)
	launched := launcherName.MatchString(value) || launcherName.MatchString(name)
	switch {
	case field == "tags."+model.TagJobID:
		name = "job-" + value
	case field != "name", !launched && !vagueName.MatchString(name):
	case e.MainClass != "" && !launcherClass.MatchString(e.MainClass):
		name = stripVariable(e.MainClass)
	case e.Program != "" && !launcherClass.MatchString(e.Program):
		name = stripVariable(path.Base(e.Program))
	case launched:
		name, _, _ = strings.Cut(name, "::") // SparkSQL::<driver host>
		name = cmp.Or(name, "unnamed") + " " + e.QuerySignature[:min(len(e.QuerySignature), 8)]
	}
	return cmp.Or(strings.TrimSpace(strings.ToValidUTF8(name[:min(len(name), model.MaxName)], "")), "unnamed")
}

// identifier returns the rule key and the value that best identify an execution's job.
func identifier(e model.Execution) (field, value string) {
	if len(e.Tags) == 0 || !launcherName.MatchString(e.Name) && !vagueName.MatchString(stripVariable(e.Name)) {
		return "name", e.Name
	}
	for _, key := range []string{model.TagJob, model.TagJobID, model.TagCluster} {
		v := e.Tags[key]
		if v != "" && (key == model.TagJobID || stripVariable(v) != "" && v != "Untitled") {
			return "tags." + key, v
		}
	}
	return "name", e.Name
}

const (
	year    = `(?:19|20)\d\d`
	isoDate = year + `[-_/.]\d\d?[-_/.]\d\d?`
	month   = `(?:jan(?:uary)?|feb(?:ruary)?|mar(?:ch)?|apr(?:il)?|may|june?|july?|aug(?:ust)?|sep(?:t|tember)?|oct(?:ober)?|nov(?:ember)?|dec(?:ember)?)`
	weekday = `(?:(?:mon|tue|wed|thu|fri|sat|sun),? )?`
	// timeOfDay may follow a date. It also takes the end of a date range.
	timeOfDay = `(?:[t _/:.-]+(?:` + isoDate + `|\d\d?(?:[:_.h-]?\d\d){0,2})(?:[.,]\d+)?(?:z| ?utc|[+-]\d\d:?\d\d)?)?`
	// cronMinute is the Unix time in minutes that Kubernetes appends to the name of a CronJob.
	cronMinute = `(?:2[6-9]|3[0-5])\d{6}`
	// gap marks a removed part. Names hold no control characters.
	gap = "\x00"
)

// token matches a pattern that is not part of a longer word.
func token(pattern string) *lazyregexp.Regexp {
	return lazyregexp.New(`(?i)(^|[^a-z0-9])(?:` + pattern + `)($|[^a-z0-9])`)
}

// variableParts change from run to run. Each has two groups of context to keep. Numbers of up
// to five digits are not among them, since they often tell jobs apart (q72, job-1001), and
// merging two jobs gives wrong advice whereas splitting one only loses history.
var variableParts = []*lazyregexp.Regexp{
	lazyregexp.New(`(?i)()[0-9a-f]{8}(?:[-_][0-9a-f]{4}){3}[-_][0-9a-f]{12}()`),
	lazyregexp.New(`(?i)(^|\D)(?:(?:scheduled|manual|backfill)__)?` + isoDate + timeOfDay + `($|[^a-z0-9])`),
	token(year + `[01]\d[0-3]\d` + timeOfDay),
	token(`\d\d?[-_/.]\d\d?[-_/.]` + year + timeOfDay),
	token(weekday + `(?:(?:\d\d?[ -]?)?` + month + `[ _-]?|` + month + `[ _-]\d\d?,?[ _-](?:[\d:]{8} (?:\w+ )?)?)` + year + timeOfDay),
	token(`[0-3]?\d/[0-3]?\d/\d\d|[0-3]\d\.[01]\d\.\d\d|[0-3]\d-[0-3]\d-\d\d`),
	lazyregexp.New(`()` + year + `[年년] ?\d\d?[月월](?: ?\d\d?[日일])?()`),
	token(year + `(?:(?:[-_/.]?[wq]|[-_/.])\d\d?|[01]\d)`),
	token(`(?-i:[js]-[0-9A-Z]{12,})`),                // EMR clusters and steps
	token(cronMinute + `-[b-df-hj-np-tv-xz24-9]{5}`), // pods of a CronJob
	token(`\d\d?:\d\d(?::\d\d)?|\d{1,3}(?:\.\d{1,3}){3}`),
	token(`(?:run|attempt|try|retry|session|build)(?:[ _-]?id)?[ _=:#-]*\d+|#\d+|(?:hour|hr|day|month|year|pid)=\d+`),
}

var (
	word       = lazyregexp.New(`[A-Za-z0-9]+`)
	longNumber = lazyregexp.New(`\d{6,}(?:T\d+Z?)?`)
	// entity precedes a number that names what a job works on, unless it is a timeNumber.
	entity     = lazyregexp.New(`(?i)(?:^job|(?:^|[^a-z])(?:tenant|customer|client|account|org|shard|store|merchant|project))(?:[ _-]?id)?[ _=:-]$`)
	timeNumber = lazyregexp.New(`^(?:\d\d[01]\d[0-3]\d|` + year + `[01]\d[0-3]\d+|1\d{9}(?:\d{3})*|` + cronMinute + `)$`)
	// counter follows a date or an ID, as in application_1713000000000_0001.
	counter   = lazyregexp.New(gap + `[-_]\d{4,5}($|[^A-Za-z0-9])`)
	keyOfGap  = lazyregexp.New(`(?i)(?:[a-z]+_(?:date|id)|[a-z]+)=` + gap)
	bracketed = lazyregexp.New(`[(\[{][-_./:,;@ ]*` + gap + `[-_./:,;@ ` + gap + `]*[)\]}]`)
	aroundGap = lazyregexp.New(`([-_./:,;@ ]*)` + gap + `[-_./:,;@ ` + gap + `]*`)
)

// stripVariable removes dates, times and IDs from a name.
func stripVariable(name string) string {
	if !strings.ContainsAny(name, "0123456789") && !slices.ContainsFunc(word.FindAllString(name, -1), isID) {
		return name
	}
	for _, part := range variableParts {
		for range 2 { // adjacent parts share the separator between them
			name = part.ReplaceAllString(name, "${1}"+gap+"${2}")
		}
	}
	name = counter.ReplaceAllString(stripIDs(name), gap+"${1}")
	name = bracketed.ReplaceAllString(keyOfGap.ReplaceAllString(name, gap), gap)
	name = aroundGap.ReplaceAllStringFunc(name, func(s string) string {
		before, _, _ := strings.Cut(s, gap)
		return cmp.Or(before, s[strings.LastIndex(s, gap)+1:])
	})
	return strings.Trim(name, "-_./:,;@ ")
}

// stripIDs replaces hashes, random strings and long numbers by gaps.
func stripIDs(name string) string {
	const lookBehind = 16 // bytes; covers every match of entity
	var out strings.Builder
	done := 0
	for _, at := range word.FindAllStringIndex(name, -1) {
		before, w := name[max(at[0]-lookBehind, 0):at[0]], name[at[0]:at[1]]
		switch {
		case strings.Trim(w, "0123456789") == "" && entity.MatchString(before) && !timeNumber.MatchString(w):
		case isID(w), at[1] == len(name) && strings.HasSuffix(before, "-") && isAirflowSuffix(w):
			w = gap
		default:
			w = longNumber.ReplaceAllString(w, gap)
		}
		out.WriteString(name[done:at[0]] + w)
		done = at[1]
	}
	return out.String() + name[done:]
}

// isAirflowSuffix recognises about half of the random suffixes that Airflow gives to Kubernetes
// objects. The others look like words, such as b2bsales.
func isAirflowSuffix(w string) bool {
	const length, minChanges = 8, 3
	return len(w) == length && w == strings.ToLower(w) && alternations(w) >= minChanges
}

// isID reports a hash, or a random string that keeps alternating between letters and digits.
func isID(w string) bool {
	const shortHash, minChanges = 7, 5
	if len(w) >= shortHash && strings.Trim(w, "0123456789abcdefABCDEF") == "" {
		return true
	}
	return len(w) >= minHash && alternations(w) >= minChanges
}

// alternations counts the changes between letters and digits.
func alternations(w string) (changes int) {
	for i := 1; i < len(w); i++ {
		if letter(w[i]) != letter(w[i-1]) {
			changes++
		}
	}
	return changes
}
