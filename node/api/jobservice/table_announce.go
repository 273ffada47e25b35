package jobservice

import (
	"context"
	"slices"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
	"github.com/karasu-project/karasu/store/wire"
)

// A review depends on which rows are new, which nobody can tell once they are stored. An import therefore announces its
// rows first. If it then ends before their review, a repeat still finds them new.

// maxUnreviewedRows bounds those that a job remembers.
const maxUnreviewedRows = 5 * maxTableRows

// announce takes valid rows.
func (s Service) announce(ctx context.Context, name string, messages []*karasuv1.Run) (*karasuv1.ReviewTableResponse, error) {
	rows, marks := rowsWithMarks(messages)
	isStored, err := s.DB.KnownRows(ctx, name, rows)
	if err != nil {
		return nil, err
	}
	out, unreviewed := new(karasuv1.ReviewTableResponse), s.DB.JobRecord(name).GetUnreviewedRows()
	var added []uint64
	for i, mark := range marks {
		switch _, isUnreviewed := slices.BinarySearch(unreviewed, mark); {
		case isUnreviewed:
			out.Resumes = out.GetResumes() || isStored[i]
		case isStored[i]:
			out.KnownRows = append(out.KnownRows, uint32(i))
		default:
			added = append(added, mark)
		}
	}
	if len(added) == 0 {
		return out, nil
	}
	return out, s.DB.EditJob(ctx, name, func(record *karasuv1.StoredJob) {
		if len(record.GetUnreviewedRows())+len(added) <= maxUnreviewedRows {
			added = append(added, record.GetUnreviewedRows()...)
		}
		slices.Sort(added)
		record.UnreviewedRows = slices.Compact(added)
	})
}

func (s Service) endAnnouncement(ctx context.Context, name string, messages []*karasuv1.Run) error {
	if len(s.DB.JobRecord(name).GetUnreviewedRows()) == 0 {
		return nil
	}
	_, marks := rowsWithMarks(messages)
	return s.DB.EditJob(ctx, name, func(record *karasuv1.StoredJob) {
		record.UnreviewedRows = slices.DeleteFunc(record.UnreviewedRows, func(mark uint64) bool { return slices.Contains(marks, mark) })
	})
}

func rowsWithMarks(messages []*karasuv1.Run) (rows []model.Run, marks []uint64) {
	for _, m := range messages {
		row, _ := wire.ToRun(m) // [tablesOf] has validated it
		rows, marks = append(rows, row), append(marks, private.RunMark(&row))
	}
	return rows, marks
}
