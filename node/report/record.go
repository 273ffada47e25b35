package report

import (
	"bytes"
	"fmt"
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/prototext"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// RecordBody is a record with its decoded body, from a preview or from the commons.
type RecordBody interface {
	GetRecord() *karasuv1.Record
	GetSummary() *karasuv1.RunSummary
	GetModel() *karasuv1.SupportModel
	GetRuntime() *karasuv1.RuntimeModel
	GetStage() *karasuv1.StageModel
	GetThroughput() *karasuv1.Throughput
	GetAnnouncement() *karasuv1.Announcement
	GetRuntimeExtent() *karasuv1.RuntimeExtent
	GetStageExtent() *karasuv1.StageExtent
}

// printers lists the kinds with a layout of their own; others are printed as protobuf text.
var printers = map[karasuv1.RecordKind]func(*bytes.Buffer, RecordBody){
	karasuv1.RecordKind_RECORD_KIND_RUN_SUMMARY:     func(w *bytes.Buffer, b RecordBody) { printSummary(w, b.GetSummary()) },
	karasuv1.RecordKind_RECORD_KIND_SUPPORT_MODEL:   func(w *bytes.Buffer, b RecordBody) { printSupport(w, b.GetModel()) },
	karasuv1.RecordKind_RECORD_KIND_RUNTIME_MODEL:   func(w *bytes.Buffer, b RecordBody) { printRuntime(w, b.GetRuntime(), b.GetRuntimeExtent()) },
	karasuv1.RecordKind_RECORD_KIND_STAGE_MODEL:     func(w *bytes.Buffer, b RecordBody) { printStage(w, b.GetStage(), b.GetStageExtent()) },
	karasuv1.RecordKind_RECORD_KIND_THROUGHPUT:      func(w *bytes.Buffer, b RecordBody) { printThroughput(w, b.GetThroughput()) },
	karasuv1.RecordKind_RECORD_KIND_TRAINING_SPEEDS: func(w *bytes.Buffer, b RecordBody) { printSpeeds(w, b.GetRecord()) },
	karasuv1.RecordKind_RECORD_KIND_ANNOUNCEMENT:    func(w *bytes.Buffer, b RecordBody) { printAnnouncement(w, b.GetAnnouncement()) },
}

// RecordKind is the name of a kind of record; an unknown one is its number.
func RecordKind(k karasuv1.RecordKind) string {
	return strings.ToLower(strings.TrimPrefix(k.String(), "RECORD_KIND_"))
}

// PrintRecord prints a record's header and body.
func PrintRecord(w *bytes.Buffer, p *karasuv1.PreviewedRecord) {
	r := p.GetRecord()
	state := "not published yet"
	if p.GetShared() {
		state = "published"
	}
	organisation := Dash(Clean(r.GetOrganisation()))
	fmt.Fprintf(w, "%s  %s\n  key %s, ", RecordKind(r.GetKind()), Clean(r.GetTopic()), Clean(r.GetKey()))
	if r.GetRevision() == 0 { // an announcement that is not signed yet
		fmt.Fprintf(w, "organisation %s, dated to the hour, %s\n", organisation, state)
	} else {
		fmt.Fprintf(w, "revision %d, version %d.%d, organisation %s, dated %s, until %s, %s, %s\n", r.GetRevision(), r.GetMajor(), r.GetMinor(),
			organisation, UTCMinute(r.GetCreated()), Day(max(r.GetNotAfter(), r.GetKeepUntil())), Size(float64(p.GetBytes())), state)
	}
	if id := p.GetReplaces(); id != "" {
		fmt.Fprintf(w, "  peers have the previous revision: karasu records show %.16s\n", Clean(id))
	}
	PrintRecordBody(w, p)
}

// UTCMinute formats seconds since 1970 to the minute.
func UTCMinute(unix int64) string { return time.Unix(unix, 0).UTC().Format("2006-01-02 15:04 MST") }

// PrintRecordBody prints a body at the precision that peers receive.
func PrintRecordBody(w *bytes.Buffer, b RecordBody) {
	r := b.GetRecord()
	if printer := printers[r.GetKind()]; printer != nil {
		printer(w, b)
	} else if m, err := commons.ParseBody(r.GetKind(), r.GetBody()); err == nil {
		for line := range strings.Lines(prototext.Format(m)) {
			fmt.Fprintf(w, "  %s\n", Clean(strings.TrimSuffix(line, "\n")))
		}
	} else if n := len(r.GetBody()); n > 0 {
		fmt.Fprintf(w, "  %s in an unknown format; see --json\n", Size(float64(n)))
	}
}

func printAnnouncement(w *bytes.Buffer, m *karasuv1.Announcement) {
	t := NewTable("  TOPIC", ">RECORDS", ">ORGANISATIONS")
	for _, s := range m.GetTopics() {
		t.Add("  "+strings.TrimPrefix(s.GetName(), "/karasu/1/"), Number(s.GetRecords()), Number(s.GetOrganisations()))
	}
	t.Print(w, "  no topics")
}

// printSupport and printSummary use %g, which prints every digit that was sent.
func printSupport(w *bytes.Buffer, m *karasuv1.SupportModel) {
	fmt.Fprintf(w, "  workload %s, input %s, %s with %d points of %d features\n", Clean(m.GetWorkload()), PublishedInput(m.GetInputSizeLog2(), m.GetInputBytes()),
		Clean(m.GetFamily()), len(m.GetTargets()), m.GetDimensions())
	fmt.Fprintf(w, "  length scales %g, signal %g, noise %g\n  inputs %g\n  targets %g\n",
		m.GetLengthScales(), m.GetSignalSd(), m.GetNoiseSd(), m.GetInputs(), m.GetTargets())
	if m.GetSpread() > 0 {
		fmt.Fprintf(w, "  spread of the log runtimes %g, noise scale %g\n", m.GetSpread(), m.GetNoiseScale())
	}
	if m.GetAccelerators() != nil {
		fmt.Fprintf(w, "  GPUs of each machine type: %s\n", publishedAccelerators(m.GetAccelerators()))
	}
}

func printSummary(w *bytes.Buffer, s *karasuv1.RunSummary) {
	level := "not published"
	if s != nil && s.Level != nil {
		level = fmt.Sprintf("%g", s.GetLevel())
	}
	fmt.Fprintf(w, "  workload %s, input %s, mean log runtime %s, noise scale %g\n", Clean(s.GetWorkload()), PublishedInput(s.GetInputSizeLog2(), s.GetInputBytes()), level, s.GetNoiseScale())
	t := NewTable("  SIZE", ">VCPUS", ">GIB", ">GPUS", ">LOG RUNTIME", ">OK", ">FAILED", ">TIMEOUT", "METRICS P10/P50/P90")
	for _, c := range s.GetConfigurations() {
		logRuntime := fmt.Sprintf("%+g", c.GetLogRuntime())
		if c.GetOkRuns()+c.GetTimeoutRuns() == 0 {
			logRuntime = "-"
		}
		machine := c.GetMachineType()
		if name := c.GetPublicName(); name != "" {
			machine = fmt.Sprintf("%.64s (%s)", Clean(name), machine)
		}
		t.Add(fmt.Sprintf("  %dx%s", c.GetScaleOut(), machine), fmt.Sprintf("%g", c.GetVcpus()), fmt.Sprintf("%g", c.GetMemoryGib()),
			publishedAccelerators(c.GetAccelerators()), logRuntime, Number(c.GetOkRuns()), Number(c.GetFailedRuns()), Number(c.GetTimeoutRuns()), Metrics(c.GetMetrics()))
	}
	t.HideUnknown("METRICS P10/P50/P90").Print(w, "  no sizes")
}

// PublishedInput prints what is shared of an input size.
func PublishedInput(bits uint32, exact float64) string {
	if exact > 0 {
		return fmt.Sprintf("exactly %.0f bytes", exact)
	}
	if bits == 0 || bits > 60 {
		return "unknown"
	}
	return "about " + Size(float64(uint64(1)<<bits))
}
