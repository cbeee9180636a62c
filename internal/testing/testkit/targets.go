package testkit

// Targets has, by pattern, the request targets that it covers and those that it does not. Nodes and
// guards match paths with different code, and both are tested with these.
var Targets = map[string]struct{ Covered, Others []string }{
	"/": {
		[]string{"/", "/a", "/a/", "/?a=/../", "/a(b)/it's", "/caf%C3%A9", "/caf%E9", "/100%25", "/a.b/.c/d..", "/a%20b", "/a:b@c,d=e&f+g"},
		[]string{
			"", "a", "*", "?a", "http://host/", "//", "//a", "/a//", "/a//b", "/.", "/..", "/a/./b", "/a/../b", "/a/...", "/a;b", `/a\b`, "/a\x00", "/a b", "/a#b",
			"/%2e", "/%2E%2e", "/.%2e", "/..%20", "/a%2Fb", "/a%5Cb", "/a%3Bb", "/a%00", "/a%0A", "/%", "/%zz", "/%u002e",
			"/%252e%252e", "/a%25252Fb", "/%25%32%65", "/%25u002e", "/a%252525252F", "/a%252f%CC%87",
			"/%C0%AE%C0%AE", "/a%C0%AFb", "/a%C1%9Cb", "/a%E0%80%AFb", "/a%E0%81%9Cb", "/a%F0%80%80%AFb",
			"/\uFF0E\uFF0E", "/\u2025", "/\uFE30", "/a\uFF0Fb", "/a%EF%BC%BCb", "/\u2100", "/a\u037Eb", "/a\uFE14", "/a\uFF052Fb",
			"/..%3F", "/..%23a", "/..%253F",
		},
	},
	"/orders": {
		[]string{"/orders", "/orders/", "/orders/1", "/orders?admin", "/%6Frders", "/orders/what%3F", "/orders/%23/a"},
		[]string{"/", "/orders-admin", "/Orders", "/order", "/orders.json", "/orders%3F", "/a/orders", "/%256Frders", "/?/orders", "/orders/../admin", "/orders/%3F/.."},
	},
	"/orders/": {[]string{"/orders", "/orders/1"}, []string{"/orders2"}},
	"/tags/*":  {[]string{"/tags/a", "/tags/*", "/tags/c%23", "/tags/a/b"}, []string{"/tags", "/tags/", "/tags/%3F"}},
	"/orders/*/invoice": {
		[]string{"/orders/7/invoice", "/orders/caf%C3%A9/invoice/2"},
		[]string{"/orders/invoice", "/orders//invoice", "/orders/7/8/invoice", "/orders/7%2F8/invoice", "/orders/../invoice", "/orders/7%3F/invoice", "/orders/7?/invoice"},
	},
	"/café": {[]string{"/café", "/caf%c3%a9/menu"}, []string{"/cafe"}},
}
