package main

import (
	"flag"

	"jeton/client"
)

// release.sh leaves this file out, because the clients of earlier releases lack AutoTLS.
func init() {
	flag.BoolVar(&options.AutoTLS, "auto-tls", false, "let each guard request a certificate, and report no lease until it has the certificate")
	lacksCertificate = func(status client.GuardStatus) bool { return options.AutoTLS && status.CertificateExpires.IsZero() }
}
