package elastic

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/elastic"
)

const (
	// MaxLine bounds one report in bytes: some 5,000 pods.
	MaxLine = 1 << 20
	// MaxNews bounds how many reports and events are taken at once: a week of one a minute.
	MaxNews = 10_080
)

// ReadNews reads reports and events, one JSON object a line; those with a "kind" are events,
// or the start (of the past, with the fields of a job) or finish of a job.
// What names no job is of the given one, and what has no time happened now. Errors begin
// with "name:line: ", say what is wrong there, and wrap elastic.ErrInvalid, or are the
// reader's.
func ReadNews(r io.Reader, name, job string, now time.Time) (News, error) {
	var out News
	lines := bufio.NewScanner(r)
	lines.Buffer(nil, MaxLine)
	n := 0
	for lines.Scan() {
		n++
		line := bytes.TrimSpace(lines.Bytes())
		if len(line) == 0 {
			continue
		}
		if out.Len() >= MaxNews {
			return News{}, fmt.Errorf("%s:%d: more than %d reports and events per request: %w", name, n, MaxNews, elastic.ErrInvalid)
		}
		if err := out.add(line, job, now); err != nil {
			return News{}, fmt.Errorf("%s:%d: %w", name, n, err)
		}
	}
	if err := lines.Err(); errors.Is(err, bufio.ErrTooLong) {
		return News{}, fmt.Errorf("%s:%d: longer than %d bytes: %w", name, n+1, MaxLine, elastic.ErrInvalid)
	} else if err != nil {
		return News{}, fmt.Errorf("%s: %w", name, err)
	}
	return out, nil
}

// add takes one report or event in JSON.
func (n *News) add(raw []byte, job string, now time.Time) error {
	if !bytes.HasPrefix(raw, []byte("{")) && !bytes.HasPrefix(raw, []byte(byteOrderMark)) {
		return fmt.Errorf("expected one JSON object per line, such as {\"job\":\"cnn-7\",\"step\":1200,\"steps_per_second\":19.5,\"workers\":4}, not %s: %w",
			model.Clip(string(raw)), elastic.ErrInvalid)
	}
	var head struct {
		Kind *string `json:"kind"`
	}
	// What is no object at all fails again below, where the words are better.
	if json.Unmarshal(raw, &head) == nil && head.Kind != nil {
		switch *head.Kind {
		case kindStart:
			return n.addStart(raw, job)
		case kindFinish:
			return n.addFinish(raw, job, now)
		}
		var e elastic.Event
		if err := decodeStrict(raw, &e); err != nil {
			return err
		}
		e.Job = orName(e.Job, job)
		if e.Time.IsZero() {
			if err := n.Now("event", e.Job, string(e.Kind), string(e.Role), e.Pod); err != nil {
				return err
			}
			e.Time = now.UTC()
		}
		n.Events = append(n.Events, e)
		return e.Validate()
	}
	var r elastic.Report
	if err := decodeStrict(raw, &r); err != nil {
		return err
	}
	r.Job = orName(r.Job, job)
	if r.Time.IsZero() {
		if err := n.Now("report", r.Job); err != nil {
			return err
		}
		r.Time = now.UTC()
	}
	n.Reports = append(n.Reports, r)
	return r.Validate()
}

// Kinds of lines besides those of events.
const (
	kindStart  = "start"
	kindFinish = "finish"
)

func (n *News) addStart(raw []byte, job string) error {
	var line struct {
		Kind string    `json:"kind"`
		Name string    `json:"job"` // as in other lines; "id" as of a job
		Time time.Time `json:"time"`
		elastic.Job
	}
	if err := decodeJob(raw, &line, &line.Job); err != nil {
		return err
	}
	b := Begun{Job: line.Job, Time: line.Time.UTC()}
	b.Job.ID = orName(cmp.Or(line.Name, line.ID), job)
	if b.Time.IsZero() {
		return fmt.Errorf("a past start needs a time; to start a job now, request its plan: %w", elastic.ErrInvalid)
	}
	n.Starts = append(n.Starts, b)
	return b.Job.Validate()
}

func (n *News) addFinish(raw []byte, job string, now time.Time) error {
	var line struct {
		Kind string `json:"kind"`
		Ended
	}
	if err := decodeStrict(raw, &line); err != nil {
		return err
	}
	e := line.Ended
	e.Job = orName(e.Job, job)
	if e.Time.IsZero() {
		e.Time = now.UTC()
	}
	n.Ends = append(n.Ends, e)
	if e.Job == "" {
		return fmt.Errorf("finish needs a job name: %w", elastic.ErrInvalid)
	}
	return nil
}

// Len is how many reports, events, starts and ends there are.
func (n News) Len() int { return len(n.Reports) + len(n.Events) + len(n.Starts) + len(n.Ends) }

// Now refuses a second report, or event of a kind, that names no time: at one time there
// is one of a job, and the second would be taken for the first told again.
func (n *News) Now(what, job string, more ...string) error {
	key := strings.Join(append([]string{what, job}, more...), "\x00")
	if n.untimed[key] {
		return fmt.Errorf("a second %s of job %q needs a time: %w", what, model.Clip(job), elastic.ErrInvalid)
	}
	if n.untimed == nil {
		n.untimed = map[string]bool{}
	}
	n.untimed[key] = true
	return nil
}

func orName(name, otherwise string) string {
	if name == "" {
		name = otherwise
	}
	return model.NormalizeName(name)
}

// parseNews reads a body: one object, over several lines perhaps, or one a line.
func parseNews(raw []byte, job string, now time.Time) (News, error) {
	var one News
	if err := one.add(bytes.TrimSpace(raw), job, now); err == nil {
		return one, nil
	}
	return ReadNews(bytes.NewReader(raw), "body", job, now)
}

// Single is the job that all news are of.
func (n News) Single() (id string, ok bool) {
	jobs := map[string]bool{}
	for _, r := range n.Reports {
		id, jobs[r.Job] = r.Job, true
	}
	for _, e := range n.Events {
		id, jobs[e.Job] = e.Job, true
	}
	for _, b := range n.Starts {
		id, jobs[b.Job.ID] = b.Job.ID, true
	}
	for _, e := range n.Ends {
		id, jobs[e.Job] = e.Job, true
	}
	return id, len(jobs) == 1
}
