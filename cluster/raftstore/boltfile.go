package raftstore

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
)

// This file reads a file of bbolt without trusting it. bbolt itself maps the file and follows whatever it
// finds there, so a damaged page makes it panic, loop, or return fewer keys. The layout is that of the package
// internal/common in bbolt v1.5.1.

const (
	pageHeader      = 16 // id, flags, count of elements, count of overflow pages
	boltElementSize = 16
	bucketHeader    = 16 // root page, sequence
	metaSummed      = 56 // the bytes of a meta page that its checksum covers
	metaLength      = pageHeader + metaSummed + 8

	minPageSize, maxPageSize = 1 << 10, 16 << 20

	branchPage, leafPage, metaPage = 0x01, 0x02, 0x04
	bucketElement                  = 0x01
	boltMagic                      = 0xED0CDAED
)

var boltOrder = binary.NativeEndian

// boltMeta describes the tree that one transaction has left.
type boltMeta struct {
	Transaction uint64

	pageSize    int64
	root, pages uint64
	otherRoot   uint64           // of the other meta page; 0 if that page is damaged
	stored      [metaLength]byte // the rest of the page is zero
}

// Rewrite writes the meta page again, whole, so that the system need not read the page first.
func (m boltMeta) Rewrite(file io.WriterAt) error {
	page := make([]byte, m.pageSize)
	copy(page, m.stored[:])
	_, err := file.WriteAt(page, int64(m.Transaction%2)*m.pageSize)
	return err
}

// Previous returns the tree from before the last transaction, which has its own copy of each page that has changed.
func (m boltMeta) Previous() boltMeta {
	return boltMeta{pageSize: m.pageSize, root: m.otherRoot, pages: m.pages}
}

// Size returns the bytes of all pages, including the free ones. A file that was cut has fewer.
func (m boltMeta) Size() int { return int(m.pages) * int(m.pageSize) }

// readBoltMeta returns the newer of the two meta pages. If either page is damaged it returns an error, because that
// page may be the newer one. Meta then describes the other page, if that is intact.
func readBoltMeta(file io.ReaderAt) (boltMeta, error) {
	first, firstErr := readBoltMetaPage(file, 0, 0)
	second, secondErr := readBoltMetaPage(file, 1, first.pageSize)
	// Only a meta page has the page size, which is that of the machine that created the file.
	for size := int64(minPageSize); firstErr != nil && secondErr != nil && size <= maxPageSize; size *= 2 {
		second, secondErr = readBoltMetaPage(file, 1, size)
	}
	if firstErr != nil || second.Transaction > first.Transaction {
		first, second = second, first
	}
	first.otherRoot = second.root
	return first, cmp.Or(firstErr, secondErr)
}

func readBoltMetaPage(file io.ReaderAt, id uint64, offset int64) (boltMeta, error) {
	var page [metaLength]byte
	if _, err := file.ReadAt(page[:], offset); err != nil {
		return boltMeta{}, boltReadError(id, err)
	}
	fields, sum := page[pageHeader:], fnv.New64a()
	_, _ = sum.Write(fields[:metaSummed]) // a hash never fails
	m := boltMeta{pageSize: int64(boltOrder.Uint32(fields[8:])), root: boltOrder.Uint64(fields[16:]), pages: boltOrder.Uint64(fields[40:]), Transaction: boltOrder.Uint64(fields[48:]), stored: page}
	if boltOrder.Uint64(page[:]) != id || boltOrder.Uint16(page[8:]) != metaPage || boltOrder.Uint32(fields) != boltMagic ||
		boltOrder.Uint64(fields[metaSummed:]) != sum.Sum64() || m.Transaction%2 != id || m.pageSize < int64(len(page)) {
		return boltMeta{}, fmt.Errorf("meta page %d is invalid", id)
	}
	return m, nil
}

func boltReadError(id uint64, err error) error {
	if errors.Is(err, io.EOF) {
		return fmt.Errorf("the file ends before page %d", id)
	}
	return fmt.Errorf("page %d: %w", id, err)
}

// boltVisit gets a key and its value, which are valid during the call. It returns false to end the walk.
type boltVisit func(key, value []byte) (more bool)

// walkBolt checks the tree, which must have exactly the given buckets, and visits their keys in descending order.
// It reads no page twice, and nothing beyond size. It skips what is damaged, and returns the first such error.
func walkBolt(file io.ReaderAt, size int64, m boltMeta, buckets map[string]boltVisit) error {
	if m.pageSize == 0 {
		return errors.New("no meta page is valid")
	}
	w := newBoltWalker(file, size, m)
	found := 0
	w.tree(m.root, nil, nil, bucketElement, func(name, value []byte) bool {
		if visit, known := buckets[string(name)]; known && len(value) >= bucketHeader {
			found++
			w.bucket(value, visit)
		} else {
			w.fail(errors.New("it has an unknown bucket"))
		}
		return !w.ended
	})
	if found != len(buckets) && !w.ended {
		w.fail(errors.New("a bucket is missing"))
	}
	return w.err
}

// errBoltChanged means that the file may have changed during a getFromBolt. The caller can retry.
var errBoltChanged = errors.New("the file has changed")

// getFromBolt returns the value of a key in a bucket, or nil. bbolt may be writing to the file meanwhile.
func getFromBolt(file io.ReaderAt, bucket string, key []byte) (value []byte, err error) {
	m, err := readBoltMeta(file)
	if err != nil {
		return nil, err
	}
	w := newBoltWalker(file, int64(m.Size()), m)
	w.tree(m.root, nil, nil, bucketElement, func(name, header []byte) bool {
		if string(name) != bucket || len(header) < bucketHeader {
			return true
		}
		w.from = key
		w.bucket(header, func(visited, stored []byte) bool {
			if bytes.Equal(visited, key) {
				value = bytes.Clone(stored)
			}
			return bytes.Compare(visited, key) > 0
		})
		return false
	})
	// bbolt reuses the pages of a tree only after it has committed the next tree.
	if now, err := readBoltMeta(file); err != nil || now != m {
		return nil, errBoltChanged
	}
	return value, w.err
}

type boltWalker struct {
	file     io.ReaderAt
	pageSize int64
	pages    uint64 // that the meta page counts
	present  uint64 // pages that the file has
	seen     map[uint64]bool
	from     []byte // unless it is nil, pages that have only higher keys are skipped
	ended    bool
	err      error
}

func newBoltWalker(file io.ReaderAt, size int64, m boltMeta) *boltWalker {
	return &boltWalker{file: file, pageSize: m.pageSize, pages: m.pages, present: uint64(size / m.pageSize), seen: map[uint64]bool{}}
}

func (w *boltWalker) fail(err error) { w.err = cmp.Or(w.err, err) }

func (w *boltWalker) bucket(value []byte, visit boltVisit) {
	if root := boltOrder.Uint64(value); root != 0 {
		w.tree(root, nil, nil, 0, visit)
		return
	}
	// A small bucket has its only page inside of its value. That page has no id, or bbolt would later free another page.
	page := value[bucketHeader:]
	elements, end, err := parseBoltPage(page, 0)
	if err != nil || end != len(page) || boltOrder.Uint64(page) != 0 || boltOrder.Uint16(page[8:]) != leafPage {
		w.fail(errors.New("the page of a small bucket is invalid"))
		return
	}
	w.leaves(elements, visit)
}

// tree walks a page and those below it. Unless they are nil, first is the page's first key, and all its keys
// are below limit. Its leaves must have the flags.
func (w *boltWalker) tree(id uint64, first, limit []byte, flags uint32, visit boltVisit) {
	page, err := w.read(id)
	if err != nil {
		w.fail(err)
		return
	}
	elements, _, err := parseBoltPage(page, flags)
	if err == nil && (len(elements) == 0 || first != nil && !bytes.Equal(elements[0].key, first) ||
		limit != nil && bytes.Compare(elements[len(elements)-1].key, limit) >= 0) {
		err = errors.New("its keys do not belong there")
	}
	switch {
	case err != nil:
		w.fail(fmt.Errorf("page %d: %w", id, err))
	case boltOrder.Uint16(page[8:]) == leafPage:
		w.leaves(elements, visit)
	default:
		for i := len(elements) - 1; i >= 0 && !w.ended; i-- {
			if w.from == nil || bytes.Compare(elements[i].key, w.from) <= 0 {
				w.tree(elements[i].child, elements[i].key, limit, flags, visit)
			}
			limit = elements[i].key
		}
	}
}

func (w *boltWalker) leaves(elements []boltElement, visit boltVisit) {
	for i := len(elements) - 1; i >= 0 && !w.ended; i-- {
		w.ended = !visit(elements[i].key, elements[i].value)
	}
}

// read returns a page with its overflow pages.
func (w *boltWalker) read(id uint64) ([]byte, error) {
	if err := w.claim(id); err != nil {
		return nil, err
	}
	page := make([]byte, w.pageSize)
	if _, err := w.file.ReadAt(page, int64(id)*w.pageSize); err != nil {
		return nil, boltReadError(id, err)
	}
	if boltOrder.Uint64(page) != id {
		return nil, fmt.Errorf("page %d has another id", id)
	}
	overflow := uint64(boltOrder.Uint32(page[12:]))
	for i := range overflow {
		if err := w.claim(id + 1 + i); err != nil {
			return nil, err
		}
	}
	page = append(page, make([]byte, int64(overflow)*w.pageSize)...)
	if _, err := w.file.ReadAt(page[w.pageSize:], int64(id+1)*w.pageSize); err != nil {
		return nil, boltReadError(id, err)
	}
	return page, nil
}

func (w *boltWalker) claim(id uint64) error {
	switch {
	case id < 2 || id >= w.pages:
		return fmt.Errorf("page %d is out of range", id)
	case id >= w.present:
		return boltReadError(id, io.EOF)
	case w.seen[id]:
		return fmt.Errorf("page %d is used twice", id)
	}
	w.seen[id] = true
	return nil
}

// boltElement is a key of a page, with its value in a leaf, and with its child in a branch.
type boltElement struct {
	key, value []byte
	child      uint64
}

var errBoltLayout = errors.New("its layout is invalid")

// parseBoltPage returns the elements of a page, and where their data ends. bbolt writes the data directly after the
// elements and without gaps, so a wrong count, position or size shows.
func parseBoltPage(page []byte, leafFlags uint32) (elements []boltElement, end int, err error) {
	if len(page) < pageHeader {
		return nil, 0, errBoltLayout
	}
	kind, count := boltOrder.Uint16(page[8:]), int(boltOrder.Uint16(page[10:]))
	if end = pageHeader + count*boltElementSize; kind != branchPage && kind != leafPage || end > len(page) {
		return nil, 0, errBoltLayout
	}
	elements = make([]boltElement, count)
	for i := range elements {
		at := pageHeader + i*boltElementSize
		field := func(n int) int64 { return int64(boltOrder.Uint32(page[at+4*n:])) }
		position, keySize, valueSize := field(0), field(1), int64(0)
		if kind == leafPage {
			position, keySize, valueSize = field(1), field(2), field(3)
		} else {
			elements[i].child = boltOrder.Uint64(page[at+8:])
		}
		if kind == leafPage && field(0) != int64(leafFlags) || int64(at)+position != int64(end) || keySize == 0 || keySize+valueSize > int64(len(page)-end) {
			return nil, 0, errBoltLayout
		}
		elements[i].key, elements[i].value = page[end:][:keySize], page[end:][keySize:][:valueSize]
		end += int(keySize + valueSize)
		if i > 0 && bytes.Compare(elements[i-1].key, elements[i].key) >= 0 {
			return nil, 0, errors.New("its keys are out of order")
		}
	}
	return elements, end, nil
}
