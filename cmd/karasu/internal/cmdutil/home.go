package cmdutil

import (
	"errors"
	"path/filepath"
	"strings"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/wrapper"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

// LocateHome returns the home that --home, $KARASU_HOME or the XDG variables name. It
// need not exist.
func (a *App) LocateHome() (config.Home, error) {
	h, err := config.LocateHome(a.Home, a.Getenv)
	if err != nil {
		return h, &UsageError{err}
	}
	return h, nil
}

// Spool returns that of the command's daemon. It keeps nothing for a client of a remote daemon that has no home.
// A session that lacks its variables gets the spool from which the next complete one delivers.
func (a *App) Spool() wrapper.Spool {
	h, err := a.LocateHome()
	if err != nil {
		return wrapper.Spool{}
	}
	switch {
	case a.API != "":
		return a.OpenSpool(h.DataDir, a.API)
	case a.lacksSiteVariables(h):
		return a.OpenSpool(h.DataDir, rememberedSite(h))
	}
	return a.OpenSpool(h.HistoryDir(), "")
}

// OpenSpool returns the migrated spool under a data folder for the daemon at a URL, or for "" the home's own. A
// migration that fails only causes a warning, because a job must start all the same.
func (a *App) OpenSpool(dataDir, api string) wrapper.Spool {
	spool := wrapper.NewSpool(dataDir, api)
	if err := spool.Migrate(); err != nil {
		a.Note("warning: the spool could not be brought up to date, so the next command tries again: %s", OneLine(err.Error()))
	}
	return spool
}

// Searched returns what the sizes of a job meant in its search on Slurm. The job may be "".
func (a *App) Searched(job string) (wrapper.Searched, error) {
	director, err := Service(a, karasuv1connect.NewTrialServiceClient)
	if job = model.NormalizeName(job); job == "" || err != nil {
		return wrapper.Searched{}, err
	}
	return a.Spool().Searched(a.Ctx, director, job)
}

// Catalog returns the machine types and cost settings of the home, or the built-in ones
// without a home. A file replaces the configuration's catalog file. A site's user gets the site's machine types.
func (a *App) Catalog(file string) (*catalog.Catalog, error) {
	if a.IsSiteUser() {
		return a.siteCatalog(file)
	}
	var settings config.Config
	h, err := a.LocateHome()
	if err == nil {
		if settings, err = config.Load(h); err != nil && !errors.Is(err, config.ErrNoHome) {
			if file == "" {
				return nil, err
			}
			a.Note("cost settings are not applied: %v", err)
		}
	}
	if file != "" {
		if settings.Catalog.File, err = filepath.Abs(file); err != nil {
			return nil, err
		}
	}
	return h.Catalog(settings)
}

// PricesAsOf is the day on which the age of prices is judged, such as 2026-12-31. It is empty for today. Tests
// set it, also with the linker's flag -X, so that their results do not change as the built-in prices age.
var PricesAsOf string

// HasStalePrice reports whether a machine type's price is old enough for a warning.
func (a *App) HasStalePrice(m catalog.MachineType) bool {
	day, err := time.Parse(time.DateOnly, PricesAsOf)
	if err != nil {
		day = a.Now()
	}
	return m.StalePrice(day)
}

// NotePrices says on standard error which of the shown prices are old, where they
// matter: cost is the catalog's price times the predicted runtime.
func (a *App) NotePrices(s *karasuv1.SearchSettings, shown ...*karasuv1.Prediction) {
	if !strings.Contains(s.GetObjective(), "cost") {
		return
	}
	machines, err := a.Catalog("")
	if err != nil {
		return // the daemon has checked its catalog; this is only a note
	}
	said := map[string]bool{}
	for _, p := range shown {
		m, err := machines.Lookup(s.GetWorkload().GetInfrastructure(), p.GetConfiguration().GetMachineType())
		if err == nil && a.HasStalePrice(m) && !said[m.Name] {
			said[m.Name] = true
			a.Note("the price of %s dates from %s, more than %d days ago; update it in a catalog file",
				m.Name, m.PriceDate.Format("2006-01-02"), int(catalog.MaxPriceAge.Hours()/24))
		}
	}
}
