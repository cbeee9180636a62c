package service

import (
	"slices"
	"strings"
)

const movingOrder = "to move without failed calls, first list the old and the new host in [tls_hosts] (--tls-host), " +
	"then change [url], and remove the old host once no caller uses it"

// UnverifiedHosts warns if a change leaves callers with a host that the guards' certificates do not name.
func UnverifiedHosts(before, after Service) (warnings []string) {
	if !declaresAutoTLS(before) || after.URL == "" {
		return nil
	}
	if dropped := hostsOnlyIn(before, after); dropped != "" {
		warning := "the guards' certificates will no longer name [" + dropped + "], so callers that still connect there will fail"
		if before.URL != after.URL { // otherwise this is the last step of that order
			warning += "; " + movingOrder
		}
		return []string{warning}
	}
	if early := hostsOnlyIn(Service{URL: after.URL}, before); early != "" {
		return []string{"the guards' certificates do not name [" + early + "] yet, so calls can fail for a few seconds; " + movingOrder}
	}
	return nil
}

func declaresAutoTLS(s Service) bool { return s.TLS != "" || len(s.TLSHosts) > 0 }

// possiblyUnverifiedHosts is for the remaining https services. Their guards can have --tls auto for callers with
// a saved root, but the record does not say so.
func possiblyUnverifiedHosts(before, after Service) []string {
	dropped := hostsOnlyIn(before, after)
	if declaresAutoTLS(before) || !strings.HasPrefix(NormalURL(before.URL), "https:") || after.URL == "" || dropped == "" {
		return nil
	}
	return []string{"if its guards have --tls auto, their certificates will no longer name [" + dropped + "]; " + movingOrder}
}

func hostsOnlyIn(s, other Service) string {
	shared := func(host string) bool { return slices.Contains(other.CertificateHosts(), host) }
	return strings.Join(slices.DeleteFunc(s.CertificateHosts(), shared), ", ")
}
