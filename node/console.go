package node

import (
	"net/http"
	"time"

	"jeton/console"
	"jeton/httpapi"
)

// console returns the handler of the browser console; nil if the settings switch it off.
func (n *Node) console() http.Handler {
	if !n.hasConsole() {
		return nil
	}
	return console.New(n.consoleConfig())
}

// loginPages returns the handler of the pages for signing in through the provider, or for the command line.
func (n *Node) loginPages() http.Handler { return console.NewLogin(n.consoleConfig(), n.hasConsole()) }

func (n *Node) hasConsole() bool {
	on := n.opts.Settings.ConsoleEnabled
	return on != nil && *on
}

func (n *Node) consoleConfig() console.Config {
	return console.Config{
		Auth: n.core.Service, Store: n.store, Protect: n.protect.Service, Ops: n.ops.Service,
		Rates: &n.rates, URL: n.url, Logger: n.log, Now: n.clock.Now, Provider: n.provider,
		ClusterName: func() string { return n.state.Current().ClusterName() },
		ClusterCA:   n.opts.Settings.HTTPTLS() && n.opts.Settings.HTTPSSLCertificate == "",
	}
}

// observe counts a request for the metrics, and its authentication for the console.
func (n *Node) observe(o httpapi.Observation) {
	n.metrics.observe(o)
	if a := o.Authentication; a != nil && a.Outcome != httpapi.OutcomeUndecided {
		n.rates.Note(time.Now(), a.Outcome == httpapi.OutcomeAccepted)
	}
}
