package node

import (
	"jeton/auth"
	"jeton/auth/oidc"
	"jeton/httpapi"
	"jeton/model/token"
	"jeton/ops"
	"jeton/protect"
	"jeton/store"
	"jeton/store/purge"
)

// openFeatures builds the floors from the bottom up, and gives each the interfaces that it needs from those above.
func (n *Node) openFeatures() (err error) {
	s := n.opts.Settings
	provider, ok := s.Provider()
	if ok {
		provider.Machine = n.opts.Machine
		n.provider = oidc.New(provider)
	}
	var auditor auth.Auditor
	var searcher ops.AuditSearcher
	if n.audit != nil {
		log := searchableLog{n.audit, n.crashes}
		auditor, searcher = log, log
	}
	if n.core, err = n.newCore(auditor); err != nil {
		return err
	}
	n.protect = protect.New(n.core, protect.Config{Lending: n.lending(), Memory: n.memory})
	n.store = store.New(n.core, store.Config{
		ServesTLS: s.HTTPTLS(), DefaultIssuer: n.opts.DefaultIssuer, Provider: provider.Described(), Protection: n.protect,
	})
	n.purge = purge.NewJob(n.core, n.protect)
	n.comparer = n.newComparer()
	n.ops = n.newOps(searcher)
	n.adapter.core, n.adapter.protect, n.adapter.ops = n.core, n.protect, n.ops
	return nil
}

func (n *Node) newCore(auditor auth.Auditor) (*auth.Core, error) {
	s := n.opts.Settings
	hashing, err := token.ParseAlgorithm(s.PasswordHashing)
	if err != nil {
		return nil, err
	}
	return auth.New(auth.Config{
		Log:             n.adapter,
		Peers:           n.adapter,
		State:           n.state,
		Files:           n.files,
		FileUsers:       n.users,
		FileRoles:       n.roles,
		PasswordHashing: hashing,
		Tokens:          auth.TokenService{Enabled: s.TokenService(), Timeout: s.TokenTimeout, LoginLifetime: s.LoginLifetime},
		RequireTLS:      s.ProductionWithoutTLS(),
		AuthTimeout:     s.AuthTimeout,
		Auditor:         auditor,
		Now:             n.clock.Now,
		Bounds:          n.clock,
		Disk:            n.reserve,
		SnapshotOverdue: n.adapter.snapshotOverdue,
		Memory:          n.memory,
		Logger:          n.log,
	})
}

func (n *Node) newOps(auditLog ops.AuditSearcher) *ops.Local {
	return ops.New(n.core, ops.Config{
		Guards:         n.protect,
		Peers:          n.adapter,
		AuditLog:       auditLog,
		Stats:          n.stats,
		Certificates:   n.certs.report,
		NewCA:          newCA,
		MaxLevel:       n.maxLevel(),
		TempDir:        n.opts.Settings.PathData,
		Disk:           n.reserve,
		Memory:         n.memory,
		RequestTimeout: n.opts.Settings.RequestTimeout,
		Now:            n.clock.Now,
		Reached:        n.clock.Reached,
		ConfirmTime:    n.clock.Confirm,
		Report:         n.report,
		Compare:        n.comparer.Compare,
		VerifyFiles:    n.verifyFiles,
		Logger:         n.log,
	})
}

func (n *Node) openMetrics() {
	n.metrics = newMetrics(n.opts.Version, newNodeCollector(n.reading), newCertCollector(n.certReading),
		newAuditCollector(n.auditStats), newKeyCollector(n.core.FetchedKeys), newBudgetCollector(n.core.LocalBudgets),
		newOutageCollector(n.protect.LocalOutages), expiredCollector(n.expiredInUse), n.rotationDueGauge(), unguardedCollector(n.state.Current),
		newCallCollector(n.protect.LocalCalls()), newLogStoreCollector(n.adapter.logStore), raftMetrics())
}

// handler returns the handler of the client port. It gets each feature's Service, which cannot act as the node.
func (n *Node) handler() *httpapi.Handler {
	s := n.opts.Settings
	return httpapi.New(httpapi.Config{
		Auth:             n.core.Service,
		Store:            n.store,
		Protect:          n.protect.Service,
		Ops:              n.ops.Service,
		Logger:           n.log,
		RequestTimeout:   s.RequestTimeout,
		MaxContentLength: s.HTTPMaxContentLength,
		TokenService:     s.TokenService(),
		URL:              n.url,
		Metrics:          n.metrics.expose,
		Observe:          n.observe,
		Console:          n.console(),
		Login:            n.loginPages(),
		Stopping:         n.client.Stopping,
		Gate:             n.gate,
	})
}
