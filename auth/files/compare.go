package files

import (
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"jeton/cluster/peer"
	"jeton/internal/codes"
	"jeton/internal/system/longlock"
)

// This file, with compare_*.go, compares the entries of the files that each node keeps for itself.
//
// The comparing node sends a random key, and each node returns an HMAC of each of its entries. So
// no hash leaves its node, and the digests are discarded before anything reaches a client.

// CompareTopic asks a node for its digests. The request is the key.
const CompareTopic = "file_digests"

// The files that are compared. An entry of ComparedUserRoles has all roles of one user.
const (
	ComparedTokens    = "service_tokens"
	ComparedUsers     = "users"
	ComparedUserRoles = "users_roles"
	ComparedRoles     = "roles.yml"
)

// Digests is a node's response to CompareTopic.
type Digests struct {
	Files      map[string]map[string][]byte `json:"files"` // by file and entry
	Unreadable []string                     `json:"unreadable,omitempty"`
	// Invalid describes the invalid lines of each file, or has "".
	Invalid map[string]string `json:"invalid,omitempty"`
}

// Add adds an entry. The digest covers its name, so that equal contents under two names look unrelated.
func (d *Digests) Add(key []byte, file, name, content string) {
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(file + "\x00" + name + "\x00" + content))
	if d.Files == nil {
		d.Files = map[string]map[string][]byte{}
	}
	if d.Files[file] == nil {
		d.Files[file] = map[string][]byte{}
	}
	d.Files[file][name] = mac.Sum(nil)[:16]
}

// CompareResult is a comparison of all entries. It is shared, and must not be changed.
type CompareResult struct {
	differing, partial  []FileEntry
	tokens              []FileEntry     // all entries of ComparedTokens
	skipped, unreadable []codes.Problem // about nodes, and about files
	withoutTokens       []string        // the nodes whose tokens were not compared
	invalid             []invalidFile
}

type invalidFile struct{ node, file, description string }

// Comparer runs one comparison at a time, and caches the last one. The zero value is ready.
type Comparer struct {
	mu    longlock.Mutex
	began time.Time
	last  CompareResult
}

// Compare returns a comparison that began at most maxAge before the call. ask sends CompareTopic to all nodes.
func (c *Comparer) Compare(ctx context.Context, maxAge time.Duration, ask func(ctx context.Context, key []byte) peer.Responses[Digests]) CompareResult {
	oldest := time.Now().Add(-maxAge)
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.began.After(oldest) {
		c.began = time.Now()
		c.last = compare(ask(context.WithoutCancel(ctx), []byte(rand.Text()))) // other callers use the result too
	}
	return c.last
}

const incomplete = "the comparison of the nodes' files is incomplete: "

func compare(answers peer.Responses[Digests]) (r CompareResult) {
	if len(answers) == 0 {
		r.skipped = append(r.skipped, codes.ProblemFilesUncompared.New(incomplete+"this node is not in a cluster yet", ""))
	}
	slices.SortFunc(answers, func(a, b peer.Response[Digests]) int { return cmp.Compare(a.Name, b.Name) })
	byFile := map[string][]nodeFile{}
	for _, a := range answers {
		d, err, node := a.Value, a.Err, a.Name
		if err != nil || slices.Contains(d.Unreadable, ComparedTokens) {
			r.withoutTokens = append(r.withoutTokens, node)
		}
		if err != nil {
			r.skipped = append(r.skipped, codes.ProblemFilesUncompared.At(node, incomplete+node+" "+failure(err), ""))
			continue
		}
		for _, file := range []string{ComparedTokens, ComparedUsers, ComparedUserRoles, ComparedRoles} {
			if slices.Contains(d.Unreadable, file) {
				r.unreadable = append(r.unreadable, codes.ProblemFileUnreadable.At(node, node+" cannot read "+file+", whose entries stop working there after ten seconds", "check the owner and the mode of that file in the config directory; the node's log has the error"))
			} else {
				byFile[file] = append(byFile[file], nodeFile{node, d.Files[file]})
			}
			if description := d.Invalid[file]; description != "" {
				r.invalid = append(r.invalid, invalidFile{node, file, description})
			}
		}
	}
	for _, file := range slices.Sorted(maps.Keys(byFile)) {
		r.compareFile(file, byFile[file])
	}
	return r
}

func failure(err error) string {
	if peer.Unanswered(err) {
		return "is unreachable"
	}
	return "failed: " + err.Error()
}

// nodeFile has the digests of one node's file.
type nodeFile struct {
	node    string
	digests map[string][]byte
}

func (r *CompareResult) compareFile(file string, copies []nodeFile) {
	all := map[string][]byte{}
	for _, c := range copies {
		maps.Copy(all, c.digests)
	}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		e := FileEntry{File: file, Name: name}
		var seen []string // the digest of each group
		for _, c := range copies {
			digest, has := c.digests[name]
			if !has {
				continue
			}
			if i := slices.Index(seen, string(digest)); i >= 0 {
				e.Groups[i] = append(e.Groups[i], c.node)
			} else {
				seen, e.Groups = append(seen, string(digest)), append(e.Groups, []string{c.node})
			}
		}
		if file == ComparedTokens {
			r.tokens = append(r.tokens, e)
		}
		if len(e.Groups) > 1 {
			r.differing = append(r.differing, e)
		} else if len(e.Groups[0]) < len(copies) && file != ComparedUserRoles { // Users reports a missing user
			r.partial = append(r.partial, e)
		}
	}
}

// Tokens returns the file tokens of all nodes, sorted by name. The caller must not change them.
func (r CompareResult) Tokens() []FileEntry { return r.tokens }

const (
	maxEntries = 100 // listed in a report about all files
	maxNamed   = 5   // with a sentence each, of the differing and of the partial entries
)

// Report describes the result for a caller who may see the names in some files. Other entries are
// only counted. Unless account is empty, it reports only that account's tokens.
func (r CompareResult) Report(account string, maySee func(file string) bool) FileComparison {
	c := FileComparison{Complete: len(r.skipped)+len(r.unreadable) == 0, NotCompared: r.withoutTokens, Entries: []FileEntry{}}
	describe := func(entries []FileEntry, about func(FileEntry) codes.Problem, rest codes.Problem) (count int, problems []codes.Problem) {
		for _, e := range entries {
			if account != "" && (e.File != ComparedTokens || !strings.HasPrefix(e.Name, account+"/")) {
				continue
			}
			if count++; !maySee(e.File) {
				continue
			}
			if account != "" || len(c.Entries) < maxEntries {
				c.Entries = append(c.Entries, e)
			}
			if len(problems) < maxNamed {
				problems = append(problems, about(e))
			}
		}
		if count > len(problems) {
			rest.Cause += fmt.Sprintf(": %d in all", count)
			problems = append(problems, rest)
		}
		return count, problems
	}
	var warnings, notes []codes.Problem
	c.Differing, warnings = describe(r.differing, differs, codes.ProblemFilesDiffer.New("file entries that differ between nodes", "with read_security, `jeton status -o json` lists up to 100"))
	c.Partial, notes = describe(r.partial, onlyOn, codes.ProblemFilesPartial.New("file entries that are on some nodes only", ""))
	warnings, notes = slices.Concat(r.invalidFiles(account), warnings, r.unreadable), append(notes, r.skipped...)
	c.Warnings, c.Notes, c.Problems = codes.ProblemSentences(warnings), codes.ProblemSentences(notes), slices.Concat(warnings, notes)
	return c
}

// invalidFiles needs no further privilege, because it names no entry. An invalid line of ComparedTokens may belong to any account.
func (r CompareResult) invalidFiles(account string) (problems []codes.Problem) {
	for _, f := range r.invalid {
		if account == "" || f.file == ComparedTokens {
			problems = append(problems, codes.ProblemFileInvalid.At(f.node, "at "+f.node+", "+f.description,
				"correct the file, because invalid entries do not work; an editor may have wrapped or indented lines, and the node's log has the details"))
		}
	}
	return problems
}

func differs(e FileEntry) codes.Problem {
	groups := make([]string, len(e.Groups))
	for i, nodes := range e.Groups {
		groups[i] = strings.Join(nodes, " and ")
	}
	remedy := "copy the right line to the other nodes"
	if e.File == ComparedUserRoles || e.File == ComparedRoles {
		remedy = "copy the right file to the other nodes"
	}
	if e.File == ComparedUsers {
		remedy += ", even if the password is the same, because each hash has its own salt"
	}
	return codes.ProblemFilesDiffer.New(fmt.Sprintf("%s: the entries for [%s] differ: one version is on %s", e.File, e.Name, strings.Join(groups, ", another on ")), remedy)
}

func onlyOn(e FileEntry) codes.Problem {
	return codes.ProblemFilesPartial.New(fmt.Sprintf("%s: [%s] is only on %s", e.File, e.Name, strings.Join(e.Groups[0], ", ")), "")
}
