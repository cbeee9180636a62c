package fsm

import (
	"encoding/binary"
	"iter"
	"unsafe"
)

// PackedToken is a ServiceToken as the state holds it. There may be a million, so each is one
// allocation without pointers, which the garbage collector need not read. The form exists only in
// memory. Two are equal exactly if their tokens are; the zero value is no token.
type PackedToken struct {
	Fields Sensitive // exported, or fmt would print it
}

func pack(t *ServiceToken) PackedToken {
	b := appendText(make([]byte, 0, 512), tokenKey(t.Account, t.Name))
	for _, text := range []string{t.ID, string(t.Hash), t.Creator.Principal, t.Creator.Realm, string(t.Metadata)} {
		b = appendText(b, text)
	}
	var tracked int64
	if t.Tracked {
		tracked = 1
	}
	for _, n := range []int64{int64(len(t.Account)), t.Created, t.Expires, t.LastUsed, tracked} {
		b = appendNumber(b, n)
	}
	b = appendCreator(appendRenewal(appendList(b, t.Roles), t.Renewal), t.GivenTo)
	if t.Previous != nil {
		b = appendNumber(appendText(b, string(t.Previous.Hash)), t.Previous.Until)
		b = appendCreator(appendNumber(b, t.Previous.LastUsed), t.Previous.GivenTo)
	}
	return PackedToken{Sensitive(b)}
}

// key returns the token's key in the tree, without a copy.
func (p PackedToken) key() string {
	f := fields(p.Fields)
	return f.text()
}

// unpack returns the token. Its texts are not copied.
func (p PackedToken) unpack() (t ServiceToken) {
	f := fields(p.Fields)
	key := f.text()
	t.ID, t.Hash, t.Creator.Principal, t.Creator.Realm = f.text(), Sensitive(f.text()), f.text(), f.text()
	t.Metadata = f.raw()
	slash := f.number()
	t.Account, t.Name = key[:slash], key[slash+1:]
	t.Created, t.Expires, t.LastUsed, t.Tracked = f.number(), f.number(), f.number(), f.number() != 0
	t.Roles, t.Renewal, t.GivenTo = f.list(), f.renewal(), f.creator()
	if f != "" {
		t.Previous = &PreviousSecret{Hash: Sensitive(f.text()), Until: f.number(), LastUsed: f.number(), GivenTo: f.creator()}
	}
	return t
}

// unpacked yields the tokens whose keys begin with prefix, in key order.
func unpacked(tokens *tree[PackedToken], prefix string) iter.Seq[ServiceToken] {
	return func(yield func(ServiceToken) bool) {
		for p := range walk(tokens, prefix) {
			if !yield(p.unpack()) {
				return
			}
		}
	}
}

// appendNumber appends a uvarint. Compact log entries depend on this form, and on that of appendText.
func appendNumber(b []byte, n int64) []byte { return binary.AppendUvarint(b, uint64(n)) }

// appendText appends the length and the bytes of the text.
func appendText(b []byte, text string) []byte {
	return append(appendNumber(b, int64(len(text))), text...)
}

// appendList appends 0 for nil, or else the length plus one and the texts.
func appendList(b []byte, list []string) []byte {
	if list == nil {
		return appendNumber(b, 0)
	}
	b = appendNumber(b, int64(len(list))+1)
	for _, text := range list {
		b = appendText(b, text)
	}
	return b
}

// appendCreator appends the packed form of a creator. Most are empty, and take one byte.
func appendCreator(b []byte, c Creator) []byte {
	if c == (Creator{}) {
		return appendNumber(b, 0)
	}
	return appendText(appendText(appendNumber(b, 1), c.Principal), c.Realm)
}

// fields is what is left to read of texts and numbers. If it is damaged, the results mean nothing.
type fields string

func (f *fields) number() int64 {
	n, size := binary.Uvarint([]byte((*f)[:min(len(*f), binary.MaxVarintLen64)]))
	*f = (*f)[max(size, 0):]
	return int64(n)
}

func (f *fields) text() string {
	size := uint64(f.number())
	size = min(size, uint64(len(*f)))
	text := (*f)[:size]
	*f = (*f)[size:]
	return string(text)
}

// raw returns a text as bytes, or nil if it is empty. They are not copied: callers must not modify
// records, and a copy would cost each walk up to 16 KiB a token.
func (f *fields) raw() []byte {
	text := f.text()
	if text == "" {
		return nil
	}
	return unsafe.Slice(unsafe.StringData(text), len(text))
}

func (f *fields) list() []string {
	size := uint64(f.number())
	if size == 0 {
		return nil
	}
	list := make([]string, min(size-1, uint64(len(*f))))
	for i := range list {
		list[i] = f.text()
	}
	return list
}

func (f *fields) creator() Creator {
	if f.number() == 0 {
		return Creator{}
	}
	return Creator{Principal: f.text(), Realm: f.text()}
}
