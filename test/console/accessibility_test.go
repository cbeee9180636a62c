package console

import (
	_ "embed"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
)

//go:embed accessibility.js
var accessibility string

var screenshots = flag.String("screenshots", "", "save a picture of every page in this `directory`")

func TestEveryPageIsAccessibleInLightAndDarkOnADeskAndOnAPhone(t *testing.T) {
	addQueues(t)
	b, c := openBrowser(t), newCompany(t)
	visit := func(name, page string) {
		t.Helper()
		b.open(c.node.URL() + "/_console/" + page)
		b.check(name)
	}
	visit("sign-in", "sign-in")
	b.signIn(c.node)
	visit("overview", "")
	for _, page := range []string{
		"accounts", "account?account=shop/checkout", "tokens", "new-token", "rotate-token?account=shop/checkout&token=web",
		"trusts", "trust?account=shop/search&trust=ci", "create-trust?account=shop/checkout", "issuers", "issuer?issuer=staging",
		"users", "user?user=shop-team", "roles", "role?role=shop-write", "audit", "nothing", "leaked-token",
	} {
		name, _, _ := strings.Cut(page, "?")
		visit(name, page)
	}
	b.paste("[name=value]", c.token)
	b.click("Look it up")
	b.sees("is accepted now")
	b.check("finding")
	b.open(c.node.URL() + "/_console/explain-trusts")
	b.paste("[name=jwt]", c.jwt)
	b.click("Explain")
	b.sees("does not match")
	b.check("explanation")
	visit("audit-mistake", "audit?since=yesterday")
	b.open(c.node.URL() + "/_console/roles")
	b.click("New role")
	b.fill("create-role", "role", "reader")
	b.fill("create-role", "application", "shop\r")
	b.awaitFocus("privileges")
	b.check("role-mistake")
	b.open(c.node.URL() + "/_console/queues")
	b.click("New queue")
	b.fill("create-queue", "description", "New orders")
	b.fill("create-queue", "readers", "shop/checkout")
	b.fill("create-queue", "queue", "shop/orders\r")
	b.sees("was created.")
	b.check("plain-record")
	visit("plain-list", "queues")
	b.open(c.node.URL() + "/_console/role?role=shop-read")
	b.click("Delete…")
	b.sees("account shop/checkout")
	b.check("confirm")

	b.click("Sign out")
	b.sees("You have signed out.")
	b.signInAs(c.node, "shop-team", teamPassword)
	visit("team", "")
	b.open(c.node.URL() + "/_console/tokens")
	b.click("New token")
	b.sees("Choose the account")
	b.click("Choose")
	b.awaitFocus("token")
	b.fill("create-token", "token", "worker\r")
	b.sees("Copy the secret now.")
	b.check("secret")
}

// check reports what is wrong with the open page, with its forms opened.
func (b *tab) check(page string) {
	b.t.Helper()
	if *screenshots != "" {
		b.inEveryLook(func(look string) { b.photograph(page + "-" + look) })
	}
	hasForms, err := chromedp.Run(b.ctx, chromedp.Evaluate[bool](`!!document.querySelector("details.new")`))
	if err != nil {
		b.t.Fatal(err)
	}
	b.inEveryLook(func(look string) {
		faults, err := chromedp.Run(b.ctx, chromedp.Evaluate[[]string](accessibility))
		if err != nil {
			b.t.Fatal(err)
		}
		for _, fault := range faults {
			b.t.Errorf("%s, %s: %s", page, look, fault)
		}
		if *screenshots != "" && hasForms {
			b.photograph(page + "-opened-" + look)
		}
	})
}

func (b *tab) inEveryLook(do func(look string)) {
	b.t.Helper()
	for _, width := range []int64{390, 1280} {
		b.do(chromedp.EmulateViewport(width, 720))
		for _, scheme := range []string{"dark", "light"} {
			look := []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}}
			if _, err := chromedp.Call(b.ctx, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Features: look}); err != nil {
				b.t.Fatal(err)
			}
			do(fmt.Sprintf("%s-%d", scheme, width))
		}
	}
}

func (b *tab) photograph(name string) {
	b.t.Helper()
	picture, err := chromedp.Run(b.ctx, chromedp.FullScreenshot(100))
	if err == nil {
		err = os.WriteFile(filepath.Join(*screenshots, name+".png"), picture, 0o644)
	}
	if err != nil {
		b.t.Fatal(err)
	}
}
