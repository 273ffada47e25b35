package analyze

import (
	"sync"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
)

// price is what the catalog knows of a machine type; the zero value is nothing.
type price struct {
	model.Resources
	minNodes, maxNodes int
	rate               catalog.Rate
	basis              string
}

type priceKey struct {
	infrastructure, machineType string
	billing                     model.Billing
	// framework affects only the wording of the basis.
	framework string
}

// prices remembers the prices that analyses used, to notice when the catalog changes them.
type prices struct {
	catalog *catalog.Catalog
	mu      sync.Mutex
	used    map[priceKey]price
	version uint64
}

func (p *prices) get(key priceKey) price {
	p.mu.Lock()
	defer p.mu.Unlock()
	found, ok := p.used[key]
	if !ok {
		found = p.lookup(key)
		p.used[key] = found
	}
	return found
}

func (p *prices) lookup(key priceKey) price {
	m, err := p.catalog.Lookup(key.infrastructure, key.machineType)
	if err != nil {
		return price{} // reported as an unknown price
	}
	return price{m.Resources, m.MinNodes, m.MaxNodes, p.catalog.LoggedRate(key.infrastructure, m, key.billing), p.catalog.FrameworkCostBasis(key.infrastructure, key.framework, m, key.billing)}
}

func (p *prices) machine(infrastructure, name string) cluster.Machine {
	plain := p.get(priceKey{infrastructure: infrastructure, machineType: name})
	logged := func(b model.Billing) catalog.Rate {
		return p.get(priceKey{infrastructure: infrastructure, machineType: name, billing: b}).rate
	}
	return cluster.Machine{Resources: plain.Resources, Rate: plain.rate, Logged: logged, MinNodes: plain.minNodes, MaxNodes: plain.maxNodes}
}

// spent returns the cost of a run in USD; nil is unknown.
func (p *prices) spent(r *model.Run) *float64 {
	return p.machine(r.Workload.Infrastructure, r.Configuration.MachineType).Spent(r)
}

// refresh rereads the prices and returns a number that changes whenever one of them does.
func (p *prices) refresh() uint64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	for key, old := range p.used {
		if now := p.lookup(key); now != old {
			p.used[key] = now
			p.version++
		}
	}
	return p.version
}
