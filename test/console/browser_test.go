package console

import (
	"context"
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// tab is a tab of a browser that belongs to the test.
type tab struct {
	t   *testing.T
	ctx context.Context
}

// openBrowser starts a browser with an empty tab.
func openBrowser(t *testing.T) *tab {
	t.Helper()
	path, err := exec.LookPath("chromium")
	if err != nil {
		t.Skip("chromium is not installed: get it from the system's packages")
	}
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(path), chromedp.NoSandbox) // root has no sandbox
	browser, stop := chromedp.NewExecAllocator(context.Background(), options...)
	t.Cleanup(stop)
	ctx, closeTab := chromedp.NewContext(browser)
	t.Cleanup(closeTab)
	// The first call has no timeout, because the browser ends with its context.
	if err := chromedp.Do(ctx, chromedp.Navigate("about:blank")); err != nil {
		t.Fatal(err)
	}
	return &tab{t, ctx}
}

func (b *tab) do(steps ...chromedp.Action[chromedp.Void]) {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.ctx, nodetest.Patience)
	defer cancel()
	for _, step := range steps {
		err := chromedp.Do(ctx, step)
		// A click returns before its page has loaded, so the next step may look for its element in the previous one.
		for err != nil && strings.Contains(err.Error(), "node with given id") && ctx.Err() == nil {
			err = chromedp.Do(ctx, step)
		}
		if err != nil {
			b.t.Fatalf("%v, on a page with this text:\n%s", err, b.text())
		}
	}
}

func (b *tab) open(url string) {
	b.t.Helper()
	b.do(chromedp.Navigate(url))
}

// click clicks on the link, the button or the summary with that text.
func (b *tab) click(text string) {
	b.t.Helper()
	b.do(chromedp.Click(chromedp.Search(fmt.Sprintf(`//*[self::a or self::button or self::summary][normalize-space()=%q]`, text))))
}

// fill writes into the field of a form, by the form's name.
func (b *tab) fill(form, field, text string) {
	b.t.Helper()
	b.do(chromedp.SendKeys(chromedp.CSS(fmt.Sprintf(`form[action="/_console/%s"] [name=%s]`, form, field)), text))
}

// paste puts a long text into a field at once.
func (b *tab) paste(selector, text string) {
	b.t.Helper()
	if _, err := chromedp.Run(b.ctx, chromedp.Evaluate[string](fmt.Sprintf("document.querySelector(%q).value = %q", selector, text))); err != nil {
		b.t.Fatal(err)
	}
}

func (b *tab) press(keys string) {
	b.t.Helper()
	b.do(chromedp.KeyEvent(keys))
}

// focused returns the text or the name of the element that has the focus.
func (b *tab) focused() string {
	text, _ := chromedp.Run(b.ctx, chromedp.Evaluate[string]("document.activeElement.innerText || document.activeElement.name"))
	return text
}

// awaitFocus waits until the field has the focus. A browser applies autofocus
// when it renders the page, which may be after the page has loaded.
func (b *tab) awaitFocus(field string) {
	b.t.Helper()
	testkit.Eventually(b.t, fmt.Sprintf("%q to have the focus", field), func() bool { return b.focused() == field })
}

// tabTo presses Tab until the link, the button or the field with that text or name has the focus.
func (b *tab) tabTo(text string) {
	b.t.Helper()
	for range 60 {
		b.press("\t")
		if b.focused() == text {
			return
		}
	}
	b.t.Fatalf("Tab does not reach %q on a page with this text:\n%s", text, b.text())
}

// text is what somebody reads on the page; "" while another page loads.
func (b *tab) text() string {
	ctx, cancel := context.WithTimeout(b.ctx, nodetest.Patience)
	defer cancel()
	text, _ := chromedp.Run(ctx, chromedp.Evaluate[string](`document.readyState == "complete" ? document.body.innerText : ""`))
	return text
}

// sees waits until the page has the text.
func (b *tab) sees(text string) {
	b.t.Helper()
	last := ""
	defer func() {
		if b.t.Failed() {
			b.t.Logf("the page has this text:\n%s", last)
		}
	}()
	testkit.Eventually(b.t, fmt.Sprintf("the page to say %q", text), func() bool {
		last = b.text()
		return strings.Contains(last, text)
	})
}

func (b *tab) signIn(n *nodetest.Node) {
	b.t.Helper()
	b.signInAs(n, "elastic", nodetest.Password)
}

func (b *tab) signInAs(n *nodetest.Node, username, password string) {
	b.t.Helper()
	b.open(n.URL() + "/_console/")
	b.fill("sign-in", "username", username)
	b.fill("sign-in", "password", password+"\r")
	b.sees("Sign out")
}
