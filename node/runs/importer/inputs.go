package importer

import (
	"context"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/stats"
	"github.com/karasu-project/karasu/store/ingest/spark"
	"github.com/karasu-project/karasu/store/private"
)

// A Spark job's input size is that of the files that it scans. Logs of Spark 2, and those that releases
// up to 0.5.0 stored, have only the bytes that tasks read, which can be a small part of that. So that
// neither upgrade looks like growth, such runs are converted as soon as their job has one of the new kind.

const (
	// referenceRuns is the number of a job's runs from which the conversion is estimated.
	referenceRuns = 10
	// minConversion leaves the sizes of a job that reads whole files as they are.
	minConversion = 1.1
	// minSingleConversion is higher, because the width of one run's records varies more.
	minSingleConversion = 2
)

// needsConversion reports whether an execution's input size may be less than that of its files.
func needsConversion(e *model.Execution) bool {
	runsQueries := e.Framework == "spark" && e.QuerySignature != ""
	return runsQueries && e.InputMeasure == model.InputRead && e.InputBytes > 0
}

func isReference(e *model.Execution) bool {
	return e.InputMeasure == model.InputFiles && e.Outcome == model.OK && e.InputBytes > 0
}

// convertInputs gives all runs of a job one measure of input size.
func (im *Importer) convertInputs(ctx context.Context, job string) error {
	if im.oneMeasure[job] {
		return nil
	}
	// This spares a job that never has a reference a pass over all its runs at each import.
	_, recent, err := im.measured(ctx, private.Filter{Job: job, Latest: referenceRuns})
	if err != nil || len(recent) == 0 {
		return err
	}
	old, references, err := im.measured(ctx, private.Filter{Job: job})
	if err != nil {
		return err
	}
	if len(old) == 0 {
		im.oneMeasure[job] = true
		return nil
	}
	var alike []measurement
	for _, m := range old {
		if !m.vectoredByDefault {
			alike = append(alike, m)
		} else if err := im.convertSingle(ctx, m, references); err != nil {
			return err
		}
	}
	factor, err := im.conversion(ctx, alike, references)
	if err != nil {
		return err
	}
	return im.estimate(ctx, alike, factor, minConversion)
}

// convertSingle converts a run of Spark 4.1 or later. Depending on its settings and on the release that
// stored it, it has the bytes that tasks read, only the files' footers, or already the size of the files.
func (im *Importer) convertSingle(ctx context.Context, m measurement, references []measurement) error {
	single := []measurement{m}
	factor, err := im.conversionByRecords(ctx, single, references)
	if err != nil {
		return err
	}
	return im.estimate(ctx, single, factor, minSingleConversion)
}

// estimate applies a factor that reaches a minimum. It marks the runs in any case, so that a later
// change of the job's queries does not convert them.
func (im *Importer) estimate(ctx context.Context, old []measurement, factor, minimum float64) error {
	if factor < minimum {
		factor = 1
	}
	origins := make([]string, len(old))
	for i, m := range old {
		origins[i] = m.origin
	}
	im.ruling.RLock()
	defer im.ruling.RUnlock()
	return im.private.EstimateInputs(ctx, origins, factor, im.namer())
}

// measurement is the input of a stored execution.
type measurement struct {
	origin                string
	inputBytes, readBytes float64
	vectoredByDefault     bool
}

// measured returns the executions that need conversion and the first references, both oldest first.
func (im *Importer) measured(ctx context.Context, f private.Filter) (old, references []measurement, err error) {
	err = im.private.EachExecutionOf(ctx, f, func(s private.StoredExecution) error {
		e := &s.Execution
		m := measurement{e.Origin, e.InputBytes, e.ReadBytes, spark.VectoredByDefault(e.Version)}
		switch {
		case needsConversion(e):
			old = append(old, m)
		case isReference(e) && len(references) < referenceRuns:
			references = append(references, m)
		}
		return nil
	})
	return old, references, err
}

// conversion returns how many times larger a job's files are than what its tasks read; 0 is unknown.
func (im *Importer) conversion(ctx context.Context, old, references []measurement) (float64, error) {
	var factors []float64
	for _, m := range references {
		if m.readBytes > 0 {
			factors = append(factors, m.inputBytes/m.readBytes)
		}
	}
	if len(factors) > 0 {
		return stats.Median(factors), nil
	}
	return im.conversionByRecords(ctx, old, references)
}

// conversionByRecords needs no run that has both sizes: tasks count records even where they miss bytes.
func (im *Importer) conversionByRecords(ctx context.Context, old, references []measurement) (float64, error) {
	before, err := im.bytesPerRecord(ctx, old[max(len(old)-referenceRuns, 0):])
	if err != nil || before == 0 {
		return 0, err
	}
	after, err := im.bytesPerRecord(ctx, references)
	return after / before, err
}

// bytesPerRecord returns the median input per record of the executions' largest scans; 0 is unknown.
func (im *Importer) bytesPerRecord(ctx context.Context, executions []measurement) (float64, error) {
	var widths []float64
	for _, m := range executions {
		s, err := im.private.GetExecution(ctx, model.OriginID(m.origin))
		if err != nil {
			return 0, err
		}
		if s.Execution.Graph == nil {
			continue
		}
		records := 0.0
		for _, stage := range s.Execution.Graph.Stages {
			records = max(records, stage.InputRecords)
		}
		if records > 0 {
			widths = append(widths, m.inputBytes/records)
		}
	}
	if len(widths) == 0 {
		return 0, nil
	}
	return stats.Median(widths), nil
}
