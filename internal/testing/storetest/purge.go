package storetest

func (n *Node) RecordUses() {
	n.World.T.Helper()
	if err := n.NoteUses(n.World.T.Context()); err != nil {
		n.World.T.Fatal(err)
	}
}

func (n *Node) PurgeStep() (more bool) {
	n.World.T.Helper()
	more, err := n.Purge(n.World.T.Context())
	if err != nil {
		n.World.T.Fatal(err)
	}
	return more
}
