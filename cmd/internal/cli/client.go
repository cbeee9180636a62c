package cli

import (
	"context"
	"fmt"
	"iter"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	jetonclient "jeton/client"
	"jeton/model/remedy"
)

const (
	ClientTimeout = time.Minute     // above the server's own request.timeout
	streamTimeout = 6 * time.Minute // of a list, a download or an upload; a node stops them earlier
)

// Client is how a command reaches a cluster. Package jeton/client sends the requests and fails
// over. This type adds the command's credentials and timeouts, and errors that name its flags.
type Client struct {
	API           *jetonclient.Client // pass its errors to Explained
	Nodes         []*url.URL
	HTTP          *http.Client
	Authorization string        // header; "" for none
	NoCA          bool          // the node on this machine has no CA yet
	Unattended    bool          // errors go to a server's log or its callers, who would not start a node
	flags         string        // by which the user chose the cluster and the credentials
	warnings      *nodeWarnings // nil: they are not printed
	progress      *progress     // nil: it is not recorded

	enrolled   bool   // see ClientFlags.Enrolled
	urlFile    string // has the nodes' addresses; "" if a flag or a variable has them
	URLFromEnv bool   // JETON_URL has the nodes' addresses

	allowPlainHTTP  bool      // see Program.AllowsPlainHTTP
	emptyCredential string    // a credential's variable that is set without a value
	cas             []byte    // the content of the CA file, which may be a pipe; nil for the system's CAs
	remembered      bool      // the addresses are those that `jeton login` has remembered
	staleCAAdvice   string    // see Program.staleCAAdvice
	sessionCluster  string    // see RequireCluster
	checkedHosts    *sync.Map // the hosts that have stated sessionCluster
}

// to returns a copy of c for other nodes.
func (c Client) to(nodes ...*url.URL) (*Client, error) {
	addresses := make([]string, len(nodes))
	for i, node := range nodes {
		addresses[i] = node.String()
	}
	var err error
	c.Nodes = nodes
	c.API, err = jetonclient.New(jetonclient.Config{URL: strings.Join(addresses, ","), Transport: &c, AllowPlainHTTP: c.allowPlainHTTP})
	return &c, err
}

// At returns a client for another node of the cluster, at host:port.
func (c *Client) At(address string) (*Client, error) {
	other, err := c.to(&url.URL{Scheme: c.Base().Scheme, Host: address})
	if err != nil {
		return nil, fmt.Errorf("cannot use the node's address %q: %w", address, c.Explained(err))
	}
	return other, nil
}

// Base returns the node that responded last, or else the first one.
func (c *Client) Base() *url.URL {
	u, _ := url.Parse(c.API.URL()) // it is one of c.Nodes
	return u
}

type streamingKey struct{} // its value says whether the node must keep sending

// Streaming returns a context whose requests may take as long as a download, while the node keeps sending.
func Streaming(ctx context.Context) context.Context {
	return context.WithValue(ctx, streamingKey{}, true)
}

// LongRunning returns a context for requests on which a node can work for minutes before it responds.
func LongRunning(ctx context.Context) context.Context {
	return context.WithValue(ctx, streamingKey{}, false)
}

// RoundTrip sends a request to one node, for c.API.
func (c *Client) RoundTrip(req *http.Request) (response *http.Response, err error) {
	if err := c.checkCluster(req); err != nil {
		return nil, err
	}
	req = req.Clone(req.Context())
	if c.Authorization != "" {
		req.Header.Set("Authorization", c.Authorization)
	}
	if mustSend, streaming := req.Context().Value(streamingKey{}).(bool); streaming {
		response, err = doStreaming(*c.HTTP, req, mustSend)
	} else {
		response, err = c.HTTP.Do(req)
	}
	if err == nil {
		c.recordProgress(req, response)
	}
	if err == nil && c.warnings != nil {
		c.warnings.print("warning", response.Header.Get("X-Jeton-Warning"))
		c.warnings.print("note", response.Header.Get("X-Jeton-Note"))
	}
	return response, err
}

// Command returns a command for copying that reaches the same cluster as this client.
func (c *Client) Command(command, flags string, operands ...string) string {
	own := c.flags
	if rest, ok := strings.CutPrefix(own, "--url "); ok && (command == "jeton service create" || command == "jeton service update") {
		own = "--node-url " + rest
	}
	return remedy.Command{Command: command, Flags: strings.TrimSpace(flags + " " + own), Operands: operands}.String()
}

// Each passes the elements of a list of c.API to yield, as they arrive.
func Each[T any](ctx context.Context, c *Client, list func(context.Context) iter.Seq2[T, error], yield func(T) error) error {
	begun := false
	for v, err := range list(Streaming(ctx)) {
		if err != nil {
			return c.ExplainedStream(err, begun)
		}
		if err := yield(v); err != nil {
			return err
		}
		begun = true
	}
	return nil
}

// fetchedAtOnce is as many requests as a node takes on one HTTP/2 connection.
const fetchedAtOnce = 32

// FetchEach calls fetch for each name, and passes the results to yield in order, until yield returns an error. It
// fetches several names at once, because each request takes a round trip, and may wait for a node that hangs.
func FetchEach[T any](names []string, fetch func(name string) (T, error), yield func(name string, result T, err error) error) error {
	for batch := range slices.Chunk(names, fetchedAtOnce) {
		var fetching sync.WaitGroup
		var results [fetchedAtOnce]T
		var errs [fetchedAtOnce]error
		for i, name := range batch {
			fetching.Go(func() { results[i], errs[i] = fetch(name) })
		}
		fetching.Wait()
		for i, name := range batch {
			if err := yield(name, results[i], errs[i]); err != nil {
				return err
			}
		}
	}
	return nil
}

// EachSorted is Each for the members of a JSON object. Nodes send them sorted by name. JSON does not
// promise an order, so each batch is sorted again.
func EachSorted[T any](ctx context.Context, c *Client, list func(context.Context) iter.Seq2[T, error], name func(T) string, yield func(T) error) error {
	const batchSize = 1000
	var batch []T
	flush := func() error {
		slices.SortFunc(batch, func(a, b T) int { return strings.Compare(name(a), name(b)) })
		for ; len(batch) > 0; batch = batch[1:] {
			if err := yield(batch[0]); err != nil {
				return err
			}
		}
		return nil
	}
	err := Each(ctx, c, list, func(v T) (err error) {
		if len(batch) == batchSize {
			err = flush()
		}
		batch = append(batch, v)
		return err
	})
	if err != nil {
		return err
	}
	return flush()
}
