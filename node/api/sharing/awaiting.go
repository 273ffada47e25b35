package sharing

import "context"

// CountUnapproved returns how many jobs wait for the operator's approval, because of inferred labels or a doubt.
func (s *Service) CountUnapproved(ctx context.Context) (count int, _ error) {
	jobs, err := s.jobsBeforePreview(ctx, "")
	for _, j := range jobs {
		if j.GetState() == stateUnapproved {
			count++
		}
	}
	return count, err
}
