package node

import (
	"github.com/karasu-project/karasu/node/exchange"
	"github.com/karasu-project/karasu/node/internal/evidence"
	"github.com/karasu-project/karasu/store/commons"
)

// openEvidence applies the list of ignored organisations and workloads to the commons.
func (a *App) openEvidence() (*evidence.Service, error) {
	return evidence.Open(evidence.Options{
		File: a.home.IgnoredFile(), Commons: a.commons, Self: a.signer.Writer, OrganisationOf: a.circle.OrganisationOf, Refetch: a.exchange.Reconsider,
	})
}

// admit decides whether the node stores and forwards a valid record of another node.
func (a *App) admit(r *commons.Record) error {
	if a.commons.Blocked(r) {
		return exchange.ErrBlocked
	}
	return a.circle.Admit(r)
}
