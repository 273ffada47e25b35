package platform

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"unicode"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// A Pricing is what a definition states about its price: the market of each group of workers, the driver and the
// execution class. Package definition reads these facts, and a nil Pricing states nothing.

// MaxWorkerGroups is the maximum number of groups in a Pricing.
const MaxWorkerGroups = 64

const maxReasonBytes = 200

// ValidatePricing checks a client's message. The error wraps [model.ErrInvalid].
func ValidatePricing(p *karasuv1.Pricing) error {
	invalid := func(format string, args ...any) error {
		return &model.FieldError{Field: "pricing", Problem: fmt.Sprintf(format, args...)}
	}
	if len(p.GetGroups()) > MaxWorkerGroups {
		return invalid("may list at most %d groups", MaxWorkerGroups)
	}
	for _, g := range p.GetGroups() {
		if g.GetMinimum() > g.GetWorkers() || g.GetWorkers() > model.MaxScaleOut {
			return invalid("must have groups of at least their minimum and at most %d workers", model.MaxScaleOut)
		}
	}
	if reason := p.GetUnknownReason(); len(reason) > maxReasonBytes || strings.ContainsFunc(reason, unicode.IsControl) {
		return invalid("must have a reason of at most %d bytes, without control characters", maxReasonBytes)
	}
	return Billing(p, 1).Validate()
}

// Billing returns what is stored with a run on a number of workers.
func Billing(p *karasuv1.Pricing, workers int) model.Billing {
	b := withoutMarkets(p, model.Billing{})
	if groups := p.GetGroups(); len(groups) > 0 {
		b.OnDemandShare = onDemandShare(groups, workers)
		b.Spot = b.OnDemandShare < 1
	}
	return b
}

// withoutMarkets adds what does not depend on the number of workers to what a log states.
func withoutMarkets(p *karasuv1.Pricing, b model.Billing) model.Billing {
	b.DriverType = cmp.Or(p.GetDriverType(), b.DriverType)
	b.Drivers = int(p.GetDrivers())
	b.SpotDriver = p.GetSpotDriver()
	b.Flex = p.GetFlex()
	b.GlueVersion = cmp.Or(int(p.GetGlueVersion()), b.GlueVersion)
	b.Photon = b.Photon || p.GetPhoton()
	return b
}

// ApplyPricing returns a catalog whose rates follow a definition, so that each size is priced by the
// groups that remain. The definition takes precedence over a log, which shows only one size.
func ApplyPricing(p *karasuv1.Pricing, machines cluster.Catalog) cluster.Catalog {
	if p == nil {
		return machines
	}
	return func(machineType string) cluster.Machine {
		plain := machines(machineType)
		stated := func(logged model.Billing) catalog.Rate { return rate(p, plain, logged) }
		priced := plain
		priced.Rate, priced.Logged = stated(model.Billing{}), stated
		return priced
	}
}

func rate(p *karasuv1.Pricing, m cluster.Machine, logged model.Billing) catalog.Rate {
	b := withoutMarkets(p, logged)
	if len(p.GetGroups()) == 0 {
		return m.Billed(b).Rate
	}
	b.Spot, b.OnDemandShare = false, 1
	onDemand := m.Billed(b).Rate
	b.Spot, b.OnDemandShare = true, 0
	spot := m.Billed(b).Rate
	hasSpot := slices.ContainsFunc(p.GetGroups(), (*karasuv1.WorkerGroup).GetSpot)
	// Spot workers may be configured as free, and a rate of 0 would mean that the price is unknown.
	if !hasSpot || !spot.Known() {
		return onDemand
	}
	spot.Surcharge = &onDemandSurcharge{groups: p.GetGroups(), usdPerWorkerHour: onDemand.WorkerUSDPerHour - spot.WorkerUSDPerHour}
	return spot
}

// onDemandSurcharge is what a cluster's on-demand workers cost beyond the spot price.
type onDemandSurcharge struct {
	groups           []*karasuv1.WorkerGroup
	usdPerWorkerHour float64
}

func (s *onDemandSurcharge) USDPerHour(workers float64) float64 {
	return s.usdPerWorkerHour * workers * onDemandShare(s.groups, int(math.Ceil(workers)))
}

// UnknownPrice returns why a definition's price is unknown even if that of its workers is known, or "".
func UnknownPrice(p *karasuv1.Pricing, machines cluster.Catalog) string {
	if driver := p.GetDriverType(); driver != "" && !machines(driver).Rate.Known() {
		return "the catalog has no price for the driver's machine type"
	}
	return p.GetUnknownReason()
}
