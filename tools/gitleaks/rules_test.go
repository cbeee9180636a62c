// Package gitleaks tests the rules in packaging/gitleaks with the real scanner. It is a separate
// module because of the scanner's many dependencies.
package gitleaks

import (
	"encoding/base64"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/viper"
	"github.com/zricethezav/gitleaks/v8/config"
	"github.com/zricethezav/gitleaks/v8/detect"
	"github.com/zricethezav/gitleaks/v8/report"

	"jeton/cluster/peer"
	"jeton/model/token"
)

func TestTheRulesFindEveryKindOfTokenInEveryKindOfFile(t *testing.T) {
	viper.SetConfigFile("../../packaging/gitleaks/gitleaks.toml")
	var read config.ViperConfig
	if err := viper.ReadInConfig(); err != nil {
		t.Fatal(err)
	}
	if err := viper.Unmarshal(&read); err != nil {
		t.Fatal(err)
	}
	rules, err := read.Translate()
	if err != nil {
		t.Fatal(err)
	}
	scanner := detect.NewDetector(rules)
	scanner.MaxDecodeDepth = 5 // the command's default

	for i := range 20 {
		pair := token.NewPair(time.Now())
		for _, value := range []string{
			token.Bearer{Namespace: strings.Repeat("a", i+1), Service: "b", Name: "c", Secret: token.NewSecret()}.Encode(),
			pair.Access.Reveal(),
			pair.Refresh.Reveal(),
			peer.JoinToken{CA: strings.Repeat("5e", 32), Addresses: []string{"node0:9300"}, ID: token.NewName(), Secret: token.NewSecret().Reveal()}.Encode(),
		} {
			for kind, text := range map[string]string{
				"env":    "SHOP=" + value + "\n",
				"YAML":   "shop:\n  login: " + value + "\n",
				"JSON":   `{"value":"` + value + `"}`,
				"shell":  "curl -H 'Authorization: Bearer " + value + "' https://shop.example\n",
				"Go":     "const shop = `" + value + "`\n",
				"Secret": fmt.Sprintf("kind: Secret\ndata:\n  shop: %s\n", base64.StdEncoding.EncodeToString([]byte(value))),
				"URL":    "https://ci:" + url.QueryEscape(value) + "@git.example/repo.git\n",
				"bare":   value,
			} {
				whole := func(f report.Finding) bool {
					secret, _ := url.PathUnescape(f.Secret)
					return strings.HasPrefix(f.RuleID, "jeton-") && secret == value
				}
				if !slices.ContainsFunc(scanner.DetectString(text), whole) {
					t.Errorf("not found in %s: %s", kind, text)
				}
			}
		}
	}

	// The beginning of a TrueType font, and a long text that only contains a token's prefix.
	for _, text := range []string{
		"url(data:font/ttf;base64,AAEAAAALAIAAAwAwT1MvMg8SBfAAAAC8AAAAYGNtYXAXVtKNAAABHAAAAFRnYXNw)",
		"MIIBIjANBgkqhkiG9w0BAQEBAAOCAQ8AMIIBCgKCAQEAu1SU1LfVLPHCozMxH2Mo4lgOEePzNm0tRgeLezV6ffAt0gunVTLw",
	} {
		if found := scanner.DetectString(text); len(found) > 0 {
			t.Errorf("%s reports %s", found[0].RuleID, text)
		}
	}
}
