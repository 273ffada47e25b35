package private

import (
	"bytes"
	"context"

	"github.com/karasu-project/karasu/store/internal/kv"
)

// Report is what [Fsck] found.
type Report = kv.Report

// ErrNoDatabase says that a directory holds no database.
var ErrNoDatabase = kv.ErrNoDatabase

// Fsck checks the database in dir and changes nothing: it reads every byte,
// decodes and validates every run, search and execution, and compares the indices with
// the runs and the runs with the executions. An error says that there was nothing to check ([ErrNoDatabase],
// [ErrInUse]); what is wrong is in the report, which holds private names.
func Fsck(ctx context.Context, dir string) (*Report, error) {
	index := newIndexCheck()
	executions := newExecutionCheck()
	defer executions.close()
	var pack packer
	defer pack.close()
	return kv.Fsck(ctx, dir, kind, func(r *Report, key, payload []byte) {
		switch key[0] {
		case runPrefix:
			if len(key) != 1+runIDSize {
				r.Problemf("run under key %x", key)
				return
			}
			run, err := decodeRun(key, payload)
			if err != nil {
				r.Problemf("%v", err)
				return
			}
			executions.run(key[1:])
			index.run(r, key, run)
		case byWorkloadPrefix, byTimePrefix, unmatchedPrefix, workloadPrefix, statePrefix, legacyTopicPrefix, legacyJobPrefix:
			index.entry(r, key, payload)
		case cachePrefix: // of a cached result only the checksum, since other programs may have written it
			if bytes.HasPrefix(key, []byte(jobRecordPrefix)) {
				if _, err := decodeJobRecord(key, payload); err != nil {
					r.Problemf("%v", err)
				}
			}
		case searchPrefix:
			s, err := decodeSearch(key, payload)
			if err == nil {
				_, err = checkSearch(s)
			}
			if err != nil {
				r.Problemf("%v", err)
			}
		case logbookPrefix:
			if _, err := decodeLogbook(key, payload); err != nil {
				r.Problemf("%v", err)
			}
		case attemptPrefix:
			executions.attempt(r, key)
		case executionPrefix:
			executions.head(r, key, payload)
			index.execution(r, key)
		case graphPrefix:
			executions.part(r, key, payload)
		case retractedPrefix:
			if _, _, err := parseRetracted(key); err != nil {
				r.Problemf("%v", err)
			}
		case approvedPrefix:
			if !validApproval(key) {
				r.Problemf("approval under key %q", key)
			}
		case tuningPrefix:
			if _, err := decodeTuning(key, payload); err != nil {
				r.Problemf("%v", err)
			}
		case watchPrefix:
			if _, err := decodeWatched(key, payload); err != nil {
				r.Problemf("%v", err)
			}
		case elasticPrefix:
			if _, err := pack.decodeElastic(key, payload); err != nil {
				r.Problemf("%v", err)
			}
		case migrationKey[0]:
			if _, err := decodeMigrationState(payload); err != nil {
				r.Problemf("%v", err)
			}
		case secretKey[0]:
			if string(key) != secretKey || len(payload) != SecretSize {
				r.Problemf("secret of %d bytes under key %q", len(payload), key)
			}
		default:
			r.Problemf("unknown key %q", key)
		}
	}, func(r *Report) {
		executions.done(r)
		index.done(r)
	})
}
