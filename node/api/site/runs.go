package site

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/private"
)

// ownRun returns the whole ID of one of the user's runs, or "" if the user has no such run.
func (c *call) ownRun(ctx context.Context, id string) (string, error) {
	run, err := c.DB.GetRun(ctx, id)
	if errors.Is(err, private.ErrNoRun) {
		return "", nil
	}
	if err != nil || !c.user.Owns(run.Workload.Job) {
		return "", err
	}
	return run.ID(), nil
}

// storeOrigin prefixes an origin, because it determines a run's ID whatever the job. The origin of a
// run that the daemon or the operator has stored for the user stays as it is.
func (c *call) storeOrigin(ctx context.Context, origin *string) error {
	if *origin == "" {
		return nil
	}
	own, err := c.ownRun(ctx, model.OriginID(*origin))
	if own == "" {
		*origin = c.user.Stored(*origin)
	}
	return err
}

func (c *call) storeIDs(ctx context.Context, ids []string) error {
	for i := range ids {
		if err := c.storeID(ctx, &ids[i]); err != nil {
			return err
		}
	}
	return nil
}

// storeID replaces an ID, or its first digits, with the whole ID of one of the user's runs. Another
// user's run is reported as missing.
func (c *call) storeID(ctx context.Context, id *string) error {
	if *id == "" {
		return nil
	}
	stored, err := c.ownRun(ctx, *id)
	if err == nil && stored == "" {
		stored, err = c.findTypedID(ctx, *id)
	}
	if err != nil {
		return err
	}
	c.askedIDs[stored] = *id
	*id = stored
	return nil
}

func (c *call) findTypedID(ctx context.Context, digits string) (string, error) {
	if err := c.loadTypedIDs(ctx); err != nil {
		return "", err
	}
	if stored, isWhole := c.typedIDs[digits]; isWhole {
		return stored, nil
	}
	var found []string
	for typed, stored := range c.typedIDs {
		if strings.HasPrefix(typed, digits) {
			found = append(found, stored)
		}
	}
	if len(found) != 1 {
		return "", fmt.Errorf("%w: %s; see `karasu runs list`", private.ErrNoRun, digits)
	}
	return found[0], nil
}

// loadTypedIDs maps the IDs that a client computes from the user's runs, as an import does to replace them,
// to the stored ones. They differ, because an ID is a hash of the job's name or of the origin.
func (c *call) loadTypedIDs(ctx context.Context) error {
	if c.typedIDs != nil {
		return nil
	}
	runs, err := c.DB.Runs(ctx, private.Filter{JobPrefix: c.user.Prefix()})
	c.typedIDs = make(map[string]string, len(runs))
	for _, stored := range runs {
		typed := stored
		typed.Workload.Job, typed.Origin = c.user.Typed(stored.Workload.Job), c.user.Typed(stored.Origin)
		c.typedIDs[typed.ID()] = stored.ID()
	}
	return err
}
