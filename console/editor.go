package console

import (
	"cmp"
	"context"
	"errors"
	"net/url"
	"path"
	"slices"
	"strings"

	"jeton/auth"
	"jeton/model/resource"
)

// editor creates, changes and deletes the records of a kind. A kind that has nothing special needs
// only its row.
type editor struct {
	*resource.Kind
	// placed has the fields that the kind's own templates show. All others follow them.
	placed []string
	// apart has the fields that only the kind's own forms change.
	apart []string
	// usual, if set, has the fields with which a form begins. The others are folded away.
	usual []string
	// extra has fields that only forms have. show derives them from a record, and read applies them.
	extra []resource.Field
	show  func(stored resource.Body, values url.Values)
	read  func(r *request, body resource.Body) error
	// form is the name of the form that changes a record, if that is not change-KIND.
	form string
	// deleting warns before a deletion, and deleted follows its notice.
	deleting, deleted string
}

func editorOf(kind *resource.Kind) *editor {
	for _, e := range []*editor{accountEditor, issuerEditor, trustEditor, serviceEditor, roleMappingEditor} {
		if e.Kind == kind {
			return e
		}
	}
	return &editor{Kind: kind}
}

func (e *editor) changeForm() string { return cmp.Or(e.form, "change-"+e.Command()) }

// identity returns the parameters that name a record: one that is called like its kind, and one for
// its parent.
func (e *editor) identity(name string) url.Values {
	if e.Parent != nil {
		return url.Values{e.Parent.Name: {path.Dir(name)}, e.Name: {path.Base(name)}}
	}
	return url.Values{e.Name: {name}}
}

// nameIn is the reverse of identity.
func (e *editor) nameIn(r *request) resource.Name {
	name := strings.TrimSpace(r.FormValue(e.Name))
	if e.Parent != nil {
		return append(e.Parent.Split(r.FormValue(e.Parent.Name)), name)
	}
	return e.Split(name)
}

// link is the page of a record.
func (e *editor) link(name string) string {
	return root + e.Command() + "?" + e.identity(name).Encode()
}

// stored returns the record that a request names. That of another team does not exist.
func (e *editor) stored(c *console, r *request) (record, error) {
	name := e.nameIn(r)
	if e.Owned() && !r.who.MayOn(e.Actions().Get, e.Owner(name)) {
		return record{}, absent(e.Noun(), name.String())
	}
	found, err := c.Store.Records.Records(r.Context(), r.who, e.Kind, name)
	if as[*auth.NotFoundError](err) != nil {
		err = absent(e.Noun(), name.String())
	}
	if err != nil {
		return record{}, err
	}
	return e.record(found[0]), nil
}

// entered returns the settings that result from reading the form over a body.
func (e *editor) entered(r *request, body resource.Body) (resource.Settings, error) {
	if err := r.refuseTokens(e.Name); err != nil {
		return nil, err
	}
	for _, f := range e.Fields {
		// Browsers do not send a locked field. If a team sends one anyway, Put refuses a change.
		locked := f.AdminOnly && !r.who.May(e.Actions().Put) && !r.PostForm.Has(f.Key)
		if locked || slices.Contains(e.apart, f.Key) {
			continue
		}
		if err := (field{Field: f}).read(r, body); err != nil {
			return nil, err
		}
	}
	if e.read != nil {
		if err := e.read(r, body); err != nil {
			return nil, err
		}
	}
	return e.Decode(body)
}

// save stores the settings, under the condition that ctx has.
func (e *editor) save(ctx context.Context, c *console, r *request, settings resource.Settings, result string) (done, error) {
	name := e.nameIn(r)
	_, warnings, err := c.Store.Records.Put(ctx, r.who, e.Kind, name, settings)
	notice := capital(e.Noun()) + " " + name.String() + " was " + result + "."
	if _, warns := settings.(resource.Warner); !warns && e.Kind != resource.Trusts { // their pages always show the warnings
		for _, warning := range warnings {
			notice += " Warning: " + warning + "."
		}
	}
	return done{next: e.link(name.String()), notice: notice}, err
}

func (e *editor) create(c *console, r *request) (done, error) {
	settings, err := e.entered(r, resource.Body{})
	if err != nil {
		return done{}, err
	}
	d, err := e.save(auth.IfAbsent(r.Context()), c, r, settings, "created")
	if errors.Is(err, auth.ErrPreconditionFailed) {
		err = inField(e.Name, exists(e.Noun(), e.nameIn(r).String()))
	}
	return d, err
}

// change saves a form if the record still has the ETag that it had when the page was opened.
func (e *editor) change(c *console, r *request) (done, error) {
	rec, err := e.stored(c, r)
	if err = cmp.Or(err, r.checkShown("the "+e.Noun(), rec.ETag)); err != nil {
		return done{}, err
	}
	settings, err := e.entered(r, resource.BodyOf(rec.Settings))
	if err != nil {
		return done{}, err
	}
	if d, err := e.askToSave(c, r, rec.Settings, settings); err != nil || d.template != "" {
		return d, err
	}
	return e.save(auth.IfMatch(r.Context(), rec.ETag), c, r, settings, "saved")
}

// question asks whether to delete a record.
func (e *editor) question(name string) question {
	return question{
		Text: "Delete " + e.Noun() + " " + name + "?", Detail: strings.TrimSpace(e.deleting + " This cannot be undone."),
		Button: "Delete " + e.Noun(), Cancel: e.link(name), Form: e.identity(name),
	}
}

func (e *editor) askDelete(c *console, r *request) (question, error) {
	rec, err := e.stored(c, r)
	if err != nil {
		return question{}, err
	}
	q := e.question(rec.Name)
	q.Losses, err = c.cutOff(r, e.Kind, rec.Name, nil)
	return q, err
}

func (e *editor) delete(c *console, r *request) (done, error) { return e.remove(c, r, false) }

// remove deletes a record, and leads on to its parent or its list.
func (e *editor) remove(c *console, r *request, force bool) (done, error) {
	name := e.nameIn(r)
	found, err := c.Store.Records.Delete(r.Context(), r.who, e.Kind, name, force)
	if err == nil && !found {
		err = absent(e.Noun(), name.String())
	}
	d := done{next: root + e.Command() + "s", notice: strings.TrimSpace(capital(e.Noun()) + " " + name.String() + " was deleted. " + e.deleted)}
	if e.Parent != nil {
		d.next = editorOf(e.Parent).link(path.Dir(name.String()))
	}
	return d, err
}
