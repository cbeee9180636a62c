package console_test

import (
	"slices"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
	"jeton/model/resource"
	"jeton/node/nodetest"
)

// queue is a kind of record that the console has never heard of.
type queue struct {
	Description string            `json:"description,omitempty"`
	URL         string            `json:"url"`
	Order       string            `json:"order"`
	Durable     bool              `json:"durable"`
	Readers     []string          `json:"readers"`
	Regions     []string          `json:"regions,omitzero"`
	Labels      map[string]string `json:"labels,omitempty"`
}

func (q queue) CheckForm(string) []string {
	if q.URL == "" {
		return []string{"[url] is required"}
	}
	return nil
}

// withQueues starts a node that knows queues, whose route is path. It changes the table of kinds, so
// its tests are not parallel.
func withQueues(t *testing.T, path string) *nodetest.Node {
	known := resource.Kinds
	t.Cleanup(func() { resource.Kinds = known })
	resource.Kinds = append(slices.Clone(known), &resource.Kind{
		Name: "queue", Help: "A queue holds messages.", Path: path, Teams: strings.Contains(path, ":namespace"), Level: 4,
		New: func() resource.Settings { return new(queue) },
		Fields: []resource.Field{
			{Key: "description", Type: resource.Prose, Help: "What the queue is for."},
			{Key: "url", Type: resource.Word, Required: true, Label: "URL", Hint: "Where it is"},
			{Key: "order", Type: resource.Word, Choices: []string{"newest", "oldest"}, Default: `"oldest"`, Help: "Which message comes first."},
			{Key: "durable", Type: resource.Bool, Default: "true", Help: "Messages survive a restart."},
			{Key: "readers", Type: resource.Names, Help: "Who reads it."},
			{Key: "regions", Type: resource.Limit, Help: "Where it is copied to."},
			{Key: "labels", Type: resource.Claims, Help: "One `NAME=VALUE` on each line."},
		},
	})
	return nodetest.Start(t, 1).Nodes[0]
}

func TestANewKindGetsPagesAndFormsFromItsRow(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		ann := signedIn(t, withQueues(t, "/_jeton/queue/:name"), "elastic", nodetest.Password)
		const page = "queue?queue=orders"
		ann.expect(200, `<a href="/_console/queues">Queues</a>`)(ann.open("services"))
		ann.expect(200, "There are no queues yet. A queue holds messages.")(ann.open("queues"))

		filled := with(ann.form("queues", "create-queue"), "queue=orders", "description=two\nlines", "readers=web", "readers=a,b", "limit_regions=true", "labels=tier=1")
		ann.expect(400, `value="a,b"`)(ann.send("create-queue", filled...))
		filled = with(filled, "url=amqp://orders")
		ann.expect(400, "looks like a token")(ann.send("create-queue", with(filled, "readers="+ann.session())...))
		ann.expect(200, "Queue orders was created.")(ann.send("create-queue", filled...))
		ann.expect(400, "already exists")(ann.send("create-queue", filled...))
		for _, fact := range []string{
			"<dt>URL</dt><dd><code>amqp://orders<", "<dt>Order</dt><dd><code>oldest<", "<dt>Durable</dt><dd>Yes<",
			`<span class="tag">a,b</span> <span class="tag">web<`, "<dt>Regions</dt><dd>none<", "tier=1</code>", `aria-current="page">Queues<`,
		} {
			ann.expect(200, fact)(ann.open(page))
		}
		bob := stranger(t, ann.node)
		bob.expect(200, "<h1>orders</h1>")(bob.send("sign-in", "username=elastic", "password="+nodetest.Password, "next=/_console/"+page))
		ann.expect(200, ">orders</a>")(ann.send("queues", "q=ord"))

		// The form has the record's ETag, so equal forms show that nothing was lost.
		opened := ann.form(page, "change-queue")
		ann.expect(200, "Queue orders was saved.")(ann.send("change-queue", opened...))
		if now := ann.form(page, "change-queue"); !slices.Equal(now, opened) {
			t.Errorf("a form that was left alone changed %q into %q", opened, now)
		}
		ann.expect(200, "<dt>Durable</dt><dd>No<")(ann.send("change-queue", with(opened, "durable=")...))
		ann.expect(409, "Somebody else has changed the queue")(ann.send("change-queue", opened...))

		ann.expect(200, "Queue orders was deleted.")(ann.confirm("delete-queue", "queue=orders"))
		ann.expect(404, "There is no queue [orders].")(ann.open(page))
	})
}

func TestATeamSeesAndChangesOnlyItsOwnRecords(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		n := withQueues(t, "/_jeton/queue/:namespace/:name")
		mustPut(t, n, "/_security/role/team", `{"global":{"service_account":{"manage":{"names":["shop/*"],"roles":[]}}}}`)
		mustPut(t, n, "/_security/user/kim", `{"password":"s3krit-password","roles":["team"]}`)
		ann, kim := signedIn(t, n, "elastic", nodetest.Password), signedIn(t, n, "kim", "s3krit-password")
		ann.expect(200, "was created.")(ann.send("create-queue", "queue=billing/invoices", "url=amqp://invoices"))

		kim.expect(200, "was created.")(kim.send("create-queue", with(kim.form("queues", "create-queue"), "queue=shop/orders", "url=amqp://orders")...))
		kim.expect(200, "was saved.")(kim.send("change-queue", kim.form("queue?queue=shop/orders", "change-queue")...))
		if pages := kim.crawl(); strings.Contains(pages, "billing") || !strings.Contains(pages, "delete-queue") {
			t.Errorf("the team sees %s", pages)
		}
		kim.expect(404, "There is no queue")(kim.open("queue?queue=billing/invoices"))
		kim.expect(404, "There is no queue")(kim.send("change-queue", "queue=billing/invoices", "url=amqp://other"))
		kim.expect(403, "is not delegated")(kim.send("create-queue", "queue=billing/invoices", "url=amqp://other"))
		kim.expect(403, "is not delegated")(kim.send("delete-queue", "queue=billing/invoices", "sure=yes"))
		kim.expect(200, "was deleted.")(kim.confirm("delete-queue", "queue=shop/orders"))
		ann.expect(200, "amqp://invoices")(ann.open("queue?queue=billing/invoices"))
	})
}

// The test changes the table of kinds, so it is not parallel.
func TestANewFieldAppearsInTheFormsAndPagesOfEveryKind(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		for _, kind := range resource.Kinds {
			known := kind.Fields
			t.Cleanup(func() { kind.Fields = known })
			kind.Fields = append(slices.Clone(known), resource.Field{Key: "on_call", Type: resource.Bool, Level: 4})
		}
		n := nodetest.Start(t, 1).Nodes[0]
		nameCluster(t, n)
		ann := signedIn(t, n, "elastic", nodetest.Password)
		mustPut(t, n, "/_security/service/apps/ci", `{"roles":["viewer"],"description":"builds"}`)
		mustPut(t, n, "/_jeton/issuer/example", resource.Issuers.Examples[0])
		mustPut(t, n, "/_security/service/apps/ci/credential/trust/main", resource.Trusts.Examples[0])
		for _, page := range []string{"accounts", "issuers", "create-trust?account=apps/ci"} {
			ann.expect(200, `name="on_call"`)(ann.open(page))
		}
		before := n.Do("GET", "/_jeton/config", "").Body
		for page, form := range map[string]string{
			"account?account=apps/ci": "edit-account", "issuer?issuer=example": "change-issuer", "trust?account=apps/ci&trust=main": "change-trust",
		} {
			ann.expect(200, `name="on_call"`)(ann.open(page))
			ann.expect(200, "<dt>On call</dt>")(ann.send(form, ann.form(page, form)...))
		}
		if after := n.Do("GET", "/_jeton/config", "").Body; after != before {
			t.Errorf("forms that were left alone changed %s\ninto %s", before, after)
		}
	})
}
