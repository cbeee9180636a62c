package signin

import (
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
)

var screenshots = flag.String("screenshots", "", "save pictures of the pages of a sign-in in this `directory`")

// browser is one person's Chromium, with that person's cookies.
type browser struct {
	t   *testing.T
	ctx context.Context
}

// openBrowser starts a browser that trusts the certificates.
func openBrowser(t *testing.T, trusted ...certificate) *browser {
	t.Helper()
	var pins []string
	for _, c := range trusted {
		pins = append(pins, c.pin())
	}
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath("chromium"),
		chromedp.NoSandbox, // root has no sandbox
		chromedp.WindowSize(1280, 800),
		chromedp.Flag("ignore-certificate-errors-spki-list", strings.Join(pins, ",")))
	allocator, stop := chromedp.NewExecAllocator(context.Background(), options...)
	t.Cleanup(stop)
	ctx, closeTab := chromedp.NewContext(allocator)
	t.Cleanup(closeTab)
	// The first call has no timeout, because the browser ends with its context.
	must(t, chromedp.Do(ctx, chromedp.Navigate("about:blank")))
	return &browser{t, ctx}
}

func (b *browser) do(steps ...chromedp.Action[chromedp.Void]) {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.ctx, programtest.Patience)
	defer cancel()
	if err := chromedp.Do(ctx, steps...); err != nil {
		b.t.Fatalf("%v, on a page with this text:\n%s", err, b.read("body"))
	}
}

func (b *browser) open(url string) {
	b.t.Helper()
	b.do(chromedp.Navigate(url))
}

// click clicks on the link, the button or the summary with that text.
func (b *browser) click(text string) {
	b.t.Helper()
	b.do(chromedp.Click(chromedp.Search(fmt.Sprintf(`//*[self::a or self::button or self::summary][normalize-space()=%q]`, text))))
}

// fill types into the field with that name.
func (b *browser) fill(field, text string) {
	b.t.Helper()
	b.do(chromedp.SendKeys(chromedp.CSS("input[name="+field+"]"), text))
}

// read returns the text of an element, or "" while a page loads.
func (b *browser) read(selector string) string {
	ctx, cancel := context.WithTimeout(b.ctx, programtest.Patience)
	defer cancel()
	text, _ := chromedp.Run(ctx, chromedp.Evaluate[string](fmt.Sprintf(`document.readyState == "complete" ? document.querySelector(%q).innerText : ""`, selector)))
	return text
}

// sees waits until the page has all the texts.
func (b *browser) sees(texts ...string) {
	b.t.Helper()
	testkit.Eventually(b.t, "a page", func() error {
		page := b.read("body")
		for _, text := range texts {
			if !strings.Contains(page, text) {
				return fmt.Errorf("%q is not in this text:\n%s", text, page)
			}
		}
		return nil
	})
}

// photograph saves a picture of the page, if -screenshots asks for that.
func (b *browser) photograph(name string) {
	b.t.Helper()
	if *screenshots == "" {
		return
	}
	picture, err := chromedp.Run(b.ctx, chromedp.FullScreenshot(100))
	must(b.t, err)
	must(b.t, os.WriteFile(filepath.Join(*screenshots, b.t.Name()+"-"+name+".png"), picture, 0o644))
}
