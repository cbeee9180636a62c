package servicelint

import (
	"slices"
	"strings"

	"jeton/security/service"
)

const movingOrder = "to move without failed calls, first list the old and the new host in [tls_hosts] (--tls-host), " +
	"then change [url], and remove the old host once no caller uses it"

// UnverifiedHosts warns if a change leaves callers with a host that the guards' certificates do not name.
func UnverifiedHosts(before, after service.Service) (warnings []string) {
	if before.TLS == "" && len(before.TLSHosts) == 0 {
		return nil
	}
	if dropped := hostsOnlyIn(before, after); dropped != "" {
		return []string{"the guards' certificates will no longer name [" + dropped + "], so callers that still connect there will fail; " + movingOrder}
	}
	if early := hostsOnlyIn(service.Service{URL: after.URL}, before); early != "" {
		return []string{"the guards' certificates do not name [" + early + "] yet, so calls can fail for a few seconds; " + movingOrder}
	}
	return nil
}

func hostsOnlyIn(s, other service.Service) string {
	shared := func(host string) bool { return slices.Contains(other.CertificateHosts(), host) }
	return strings.Join(slices.DeleteFunc(s.CertificateHosts(), shared), ", ")
}
