package search

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"os"
	"unicode/utf8"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/platform"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/wrapper"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

// printDefinition prints the user's definition with the recommended size, or else unchanged.
func (c RecommendCmd) printDefinition(a *cmdutil.App, client karasuv1connect.KarasuServiceClient, settings *karasuv1.SearchSettings, searched wrapper.Searched, r *karasuv1.RecommendResponse, text string) error {
	r = sizeOnly(a, r)
	own := cmp.Or(cmp.Or(r.GetCurrent(), r.GetLatest()).GetConfiguration().GetMachineType(), r.GetAnalysis().GetMachineType())
	read, err := c.resize(a, text, own, nil)
	if err != nil {
		return err
	}
	out, present := read, read.GetPresent().GetMachineType()
	_, runsInExecutors := model.ParseExecutorShape(own)
	if _, executors := model.ParseExecutorShape(present); runsInExecutors && !executors {
		read.Reason = cmp.Or(read.GetReason(), "the job's machine type is unknown; import its logs with --machine-type")
	}
	read.Reason = cmp.Or(whyUnchanged(r), read.GetReason())
	present = cmp.Or(present, own) // a pool or a variable does not state it
	if read.GetReason() == "" && own != "" && own != present {
		a.Note("the definition states %s, but the job runs on %s; check that it belongs to this job", report.Clean(present), report.Clean(own))
	}
	unpriced := read.GetPricing().GetUnknownReason()
	if read.GetPricing() != nil && unpriced == "" {
		settings.Pricing = read.GetPricing()
		repriced, err := c.ask(a, client, settings, searched)
		if err != nil {
			return err
		}
		r = sizeOnly(a, repriced.Msg)
	}
	for read.GetReason() == "" && report.SizeForScripts(r.GetAnswer()) != nil {
		noteAnswer(a, searched, r)
		if reason := notAdvised(r, read); reason != "" && !isExplained(searched, r) {
			out = &karasuv1.ResizeDefinitionResponse{Definition: text, Reason: reason}
			break
		}
		to := report.SizeForScripts(r.GetAnswer())
		if to.GetMachineType() == present {
			to = &karasuv1.Configuration{ScaleOut: to.GetScaleOut()}
		}
		if out, err = c.resize(a, text, own, to); err != nil {
			return err
		}
		if out.GetApplied() != nil || len(settings.GetMachineTypes())+len(settings.GetConfigurations()) > 0 {
			break
		}
		a.Note("considering only %s, because %s", report.Clean(present), report.Clean(out.GetReason()))
		settings.MachineTypes = []string{present}
		again, err := c.ask(a, client, settings, searched)
		if err != nil {
			return err
		}
		r = sizeOnly(a, again.Msg)
	}
	isReplaced := read.GetReason() == "" && isExplained(searched, r)
	advise := func(w *bytes.Buffer) {
		switch {
		case isReplaced:
		case unpriced == "":
			report.PrintRecommendation(w, settings, r)
		default:
			fmt.Fprintf(w, "Costs and savings are withheld, because %s. Sizes were compared at list prices.\n", report.Clean(unpriced))
		}
	}
	if err := cmdutil.ScreenOf(a.Stderr).Print(advise); err != nil {
		return err
	}
	c.noteEdits(a, out)
	if !isReplaced && keepsSize(r) && statesOtherSize(read, ranOn(r)) {
		a.Note("the definition states %s, but the size to keep is %d; check which of them you intend", report.Counted(read.GetPresent().GetScaleOut(), "worker"), ranOn(r))
	}
	_, err = fmt.Fprint(a.Stdout, out.GetDefinition())
	return err
}

// whyUnchanged returns why a definition keeps its own size whatever that is, or "".
func whyUnchanged(r *karasuv1.RecommendResponse) string {
	switch r.GetAnswer().GetReason() {
	case karasuv1.AnswerReason_ANSWER_REASON_MIXED_JOB:
		return r.GetAnalysis().GetAdvice().GetReason().GetText()
	case karasuv1.AnswerReason_ANSWER_REASON_IN_DOUBT, karasuv1.AnswerReason_ANSWER_REASON_NEVER_COMPLETED, karasuv1.AnswerReason_ANSWER_REASON_OUTGROWN:
		return report.WhyNotAsRanked(r)
	default:
		return ""
	}
}

// notAdvised returns why writing the recommended size into a definition would not follow the
// advice, or "". That size is relative to the job's runs, which may differ from the definition.
func notAdvised(r *karasuv1.RecommendResponse, read *karasuv1.ResizeDefinitionResponse) string {
	if keepsSize(r) {
		return "no other size is advised"
	}
	ran := ranOn(r)
	to := report.SizeForScripts(r.GetAnswer()).GetScaleOut()
	if grows := ran > 0 && to >= ran; grows && read.GetSizeIsCeiling() && to <= read.GetPresent().GetScaleOut() {
		return "its maximum already allows the advised size"
	}
	return ""
}

func keepsSize(r *karasuv1.RecommendResponse) bool {
	j := r.GetAnalysis()
	return report.Keeps(r.GetAnswer()) || j != nil && !platform.ResizesJob(j)
}

// ranOn returns the job's present number of workers; 0 is unknown.
func ranOn(r *karasuv1.RecommendResponse) uint32 {
	return cmp.Or(r.GetAnalysis().GetScaleOut(), cmp.Or(r.GetCurrent(), r.GetLatest()).GetConfiguration().GetScaleOut())
}

// statesOtherSize reports whether a definition would not give a job a number of workers. A maximum only has to allow it.
func statesOtherSize(read *karasuv1.ResizeDefinitionResponse, workers uint32) bool {
	stated := read.GetPresent().GetScaleOut()
	if stated == 0 || workers == 0 {
		return false
	}
	return stated < workers || stated > workers && !read.GetSizeIsCeiling()
}

func (c RecommendCmd) noteEdits(a *cmdutil.App, out *karasuv1.ResizeDefinitionResponse) {
	for _, e := range out.GetEdits() {
		a.Note("%s:%d: %s changes from %s to %s", report.Clean(c.Definition), e.GetLine(), report.Clean(e.GetPath()), report.Clean(e.GetOldValue()), report.Clean(e.GetNewValue()))
	}
	switch reason := report.Clean(out.GetReason()); {
	case out.GetApplied() == nil:
		a.Note("the definition is unchanged: %s", cmp.Or(reason, "there is no size to recommend"))
	case len(out.GetEdits()) == 0:
		a.Note("the definition is unchanged: %s", cmp.Or(reason, "it already has the advised size"))
	case reason != "":
		a.Note("%s", reason)
	}
}

// readDefinition returns the text of the file, or "" if none was named.
func (c RecommendCmd) readDefinition() (string, error) {
	if c.Definition == "" {
		return "", nil
	}
	f, err := os.Open(c.Definition)
	if err != nil {
		return "", err
	}
	defer func() { _ = f.Close() }()
	text, err := io.ReadAll(io.LimitReader(f, platform.MaxDefinitionBytes+1))
	switch {
	case err != nil:
		return "", err
	case len(text) > platform.MaxDefinitionBytes:
		return "", fmt.Errorf("%s is larger than 1 MiB; name the file that defines the cluster or job", c.Definition)
	case !utf8.Valid(text):
		return "", fmt.Errorf("%s: save the definition as UTF-8", c.Definition)
	}
	return string(text), nil
}

func (c RecommendCmd) resize(a *cmdutil.App, text, jobMachineType string, to *karasuv1.Configuration) (*karasuv1.ResizeDefinitionResponse, error) {
	editor, err := cmdutil.Service(a, karasuv1connect.NewDefinitionServiceClient)
	if err != nil {
		return nil, err
	}
	request := &karasuv1.ResizeDefinitionRequest{Format: c.Format, Definition: text, Configuration: to, JobMachineType: jobMachineType}
	res, err := editor.ResizeDefinition(a.Ctx, connect.NewRequest(request))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", c.Definition, err)
	}
	return res.Msg, nil
}
